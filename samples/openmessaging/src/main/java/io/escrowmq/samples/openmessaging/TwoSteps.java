package io.escrowmq.samples.openmessaging;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.OMS;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import io.openmessaging.producer.TransactionalResult;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Sends an order in a two-phase transaction, receives it, and prints it. */
public final class TwoSteps {

  private static final String QUEUE = "orders";

  private TwoSteps() {}

  /** The optional argument is the access point's URL. The default is a server on this machine. */
  public static void main(String... arguments) {
    MessagingAccessPoint accessPoint =
        OMS.getMessagingAccessPoint(
            arguments.length > 0 ? arguments[0] : "oms:escrow://localhost:9876/home");
    if (!accessPoint.resourceManager().listQueues("default").contains(QUEUE)) {
      accessPoint.resourceManager().createQueue(QUEUE);
    }

    Set<String> paid = ConcurrentHashMap.newKeySet(); // stands for the application's database
    Producer producer =
        accessPoint.createProducer((message, context) -> { // asked if no decision arrives
          if (paid.contains(message.header().getMessageId())) {
            context.commit();
          } else {
            context.unknown();
          }
        });
    producer.start();
    TransactionalResult order =
        producer.prepare(producer.createMessage(QUEUE, "one book".getBytes(UTF_8)));
    paid.add(order.messageId()); // the local transaction
    order.commit(); // now consumers see it
    producer.stop();

    Consumer consumer = accessPoint.createConsumer();
    consumer.start();
    consumer.bindQueue(QUEUE);
    Message received = consumer.receive(10_000);
    System.out.println("received: " + new String(received.getData(), UTF_8));
    consumer.ack(received.getMessageReceipt());
    consumer.stop();
  }
}
