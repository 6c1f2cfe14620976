package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openmessaging.api.Action;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessagingAccessPoint;
import io.openmessaging.api.TransactionalResult;
import io.openmessaging.api.transaction.TransactionProducer;
import io.openmessaging.api.transaction.TransactionStatus;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The example to which {@code docs/reference/openmessaging.md} links. */
@Tag("campaign")
final class ExampleIT {

  @RegisterExtension final Kit kit = new Kit();

  @Test
  void theExampleOfTheManualWorks() {
    var printed = new LinkedBlockingQueue<String>();
    kit.partitions("orders", 4);
    MessagingAccessPoint accessPoint = kit.accessPoint();

    Properties shop = new Properties();
    shop.setProperty("GROUP_ID", "shop");
    Set<String> paid = ConcurrentHashMap.newKeySet(); // stands for the application's database
    TransactionProducer producer =
        accessPoint.createTransactionProducer(
            shop,
            message ->
                paid.contains(message.getMsgID())
                    ? TransactionStatus.CommitTransaction
                    : TransactionStatus.Unknow);
    producer.start();
    TransactionalResult order =
        producer.prepare(new Message("orders", "book", "one book".getBytes(UTF_8)));
    paid.add(order.getMessageId()); // the local transaction
    order.commit(); // now consumers see it

    Properties billing = new Properties();
    billing.setProperty("GROUP_ID", "billing");
    Consumer consumer = accessPoint.createConsumer(billing);
    consumer.subscribe(
        "orders",
        "book || pen",
        (MessageListener)
            (message, context) -> {
              printed.add(new String(message.getBody(), UTF_8));
              return Action.CommitMessage;
            });
    consumer.start();

    Kit.awaitReceived(printed, "one book");
    consumer.shutdown();
    producer.shutdown();
  }
}
