package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openmessaging.api.GenericMessage;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageConsumeContext;
import io.openmessaging.api.MessageSelector;
import io.openmessaging.api.order.GenericMessageOrderListener;
import io.openmessaging.api.order.MessageOrderListener;
import io.openmessaging.api.order.OrderAction;
import io.openmessaging.api.order.OrderConsumer;
import io.openmessaging.api.order.OrderProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code OrderProducer} and {@code OrderConsumer}. */
@Tag("campaign")
final class OrderIT {

  private static final int EACH = 20;

  @RegisterExtension final Kit kit = new Kit();

  private final List<String> received = new CopyOnWriteArrayList<>();

  private String orderedMessages() {
    String topic = kit.topic(4);
    OrderProducer producer = kit.started(kit.accessPoint().createOrderProducer(new Properties()));
    for (int i = 0; i < EACH; i++) {
      for (String account : List.of("a", "b", "c")) {
        Message message = Kit.message(topic, account + i);
        message.setTag(account);
        assertThat(producer.send(message, account).getMessageId()).isNotBlank();
      }
    }
    return topic;
  }

  private static List<String> numbered(String account) {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < EACH; i++) {
      all.add(account + i);
    }
    return all;
  }

  private void awaitInOrder(String... accounts) {
    await()
        .atMost(Kit.AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(received).hasSize(accounts.length * EACH));
    for (String account : accounts) {
      assertThat(received).containsSubsequence(numbered(account));
    }
  }

  @Test
  void messagesOfOneKeyStayInOrderAlsoWhenOneFails() {
    String topic = orderedMessages();
    List<String> failed = new CopyOnWriteArrayList<>();
    OrderConsumer consumer =
        kit.accessPoint().createOrderedConsumer(kit.group("RETRY_DELAY", "100"));
    consumer.subscribe(
        topic,
        "*",
        (MessageOrderListener)
            (message, context) -> {
              String body = Kit.text(message);
              if (body.equals("a7") && failed.isEmpty()) {
                failed.add(body);
                return OrderAction.Suspend;
              }
              received.add(body);
              return OrderAction.Success;
            });
    kit.started(consumer);

    awaitInOrder("a", "b", "c");
    assertThat(failed).containsExactly("a7");
  }

  @Test
  void subscribeTakesASelectorAfterTheStartAndUnsubscribeEndsIt() {
    String topic = orderedMessages();
    OrderConsumer consumer = kit.started(kit.accessPoint().createOrderedConsumer(kit.group()));

    consumer.subscribe(
        topic,
        MessageSelector.byTag("b"),
        (MessageOrderListener)
            (message, context) -> {
              received.add(Kit.text(message));
              return OrderAction.Success;
            });

    awaitInOrder("b");
    consumer.unsubscribe(topic);
  }

  /** An ordered listener that records each text. */
  private final class Texts implements GenericMessageOrderListener<String> {

    @Override
    public OrderAction consume(GenericMessage<String> message, MessageConsumeContext context) {
      received.add(message.getValue());
      return OrderAction.Success;
    }

    @Override
    public Class<String> payloadClass() {
      return String.class;
    }
  }

  @Test
  void genericListenersGetObjectsInOrder() {
    String topic = orderedMessages();

    OrderConsumer byTag = kit.accessPoint().createOrderedConsumer(kit.group());
    byTag.subscribe(topic, "a", new Texts());
    kit.started(byTag);
    awaitInOrder("a");
    received.clear();

    OrderConsumer bySelector = kit.accessPoint().createOrderedConsumer(kit.group());
    bySelector.subscribe(topic, MessageSelector.bySql("TAGS = 'c'"), new Texts());
    kit.started(bySelector);
    awaitInOrder("c");
  }
}
