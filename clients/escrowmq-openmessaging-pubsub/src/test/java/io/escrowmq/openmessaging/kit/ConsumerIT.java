package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.openmessaging.kit.TextTable.Order;
import io.openmessaging.api.Action;
import io.openmessaging.api.AsyncConsumeContext;
import io.openmessaging.api.AsyncGenericMessageListener;
import io.openmessaging.api.AsyncMessageListener;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.GenericMessage;
import io.openmessaging.api.GenericMessageListener;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageConsumeContext;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessageSelector;
import io.openmessaging.api.Producer;
import io.openmessaging.api.batch.BatchConsumer;
import io.openmessaging.api.batch.BatchMessageListener;
import io.openmessaging.api.batch.GenericBatchMessageListener;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code Consumer} and {@code BatchConsumer}, with every kind of listener. */
@Tag("campaign")
final class ConsumerIT {

  @RegisterExtension final Kit kit = new Kit();

  private final List<String> received = new CopyOnWriteArrayList<>();

  private final MessageListener keeping =
      (message, context) -> {
        received.add(Kit.text(message));
        return Action.CommitMessage;
      };

  private Consumer consumer(String... values) {
    return kit.started(kit.accessPoint().createConsumer(kit.group(values)));
  }

  private static Message priced(String topic, String tag, int price) {
    Message message = Kit.message(topic, tag + price);
    message.setTag(tag);
    message.putUserProperties("price", "" + price);
    return message;
  }

  private String pricedMessages() {
    String topic = kit.topic(2);
    Producer producer = kit.producer();
    producer.send(priced(topic, "red", 1));
    producer.send(priced(topic, "green", 10));
    producer.send(priced(topic, "blue", 100));
    return topic;
  }

  @Test
  void subscribeByTagsGetsWhatIsThereAndWhatComes() {
    String topic = pricedMessages();

    consumer().subscribe(topic, "red || blue", keeping);
    Kit.awaitReceived(received, "red1", "blue100");
    kit.producer().send(priced(topic, "blue", 7));
    kit.producer().send(priced(topic, "green", 8));

    Kit.awaitReceived(received, "red1", "blue100", "blue7");
    Kit.assertStays(received, "red1", "blue100", "blue7");
  }

  @Test
  void subscribeByASelectorTakesTagsAndConditions() {
    String topic = pricedMessages();

    consumer().subscribe(topic, MessageSelector.bySql("price > 5"), keeping);
    Kit.awaitReceived(received, "green10", "blue100");
    received.clear();
    consumer().subscribe(topic, MessageSelector.byTag("green"), keeping);
    Kit.awaitReceived(received, "green10");
  }

  @Test
  void reconsumeLaterAndExceptionsBringAMessageAgain() {
    List<String> names = new CopyOnWriteArrayList<>();
    String topic = kit.topic(1);
    consumer("RETRY_DELAY", "200")
        .subscribe(
            topic,
            "*",
            (MessageListener)
                (message, context) -> {
                  if (message.getUserProperties() != null) {
                    names.addAll(message.getUserProperties().stringPropertyNames());
                  }
                  received.add(Kit.text(message) + message.getReconsumeTimes());
                  if (message.getReconsumeTimes() == 1) {
                    throw new IllegalStateException("the second time it goes wrong");
                  }
                  return message.getReconsumeTimes() == 0
                      ? Action.ReconsumeLater
                      : Action.CommitMessage;
                });

    Kit.send(kit.producer(), topic, "m");

    Kit.awaitReceived(received, "m0", "m1", "m2");
    Kit.assertStays(received, "m0", "m1", "m2");
    assertThat(names).doesNotContain("EMQ_ORIGINAL_PLACE");
  }

  @Test
  void unsubscribeEndsTheDeliveryAndOthersGoOn() {
    String topic = kit.topic(1);
    String other = kit.topic(1);
    Producer producer = kit.producer();
    Consumer consumer = consumer();
    consumer.subscribe(topic, "*", keeping);
    consumer.subscribe(other, "*", keeping);
    Kit.send(producer, topic, "a");
    Kit.awaitReceived(received, "a");

    consumer.unsubscribe(topic);
    Kit.send(producer, topic, "b");
    Kit.send(producer, other, "c");

    Kit.awaitReceived(received, "a", "c");
    Kit.assertStays(received, "a", "c");
  }

  @Test
  void asyncListenersCommitLaterAndFromAnyThread() {
    String topic = kit.topic(1);
    consumer("RETRY_DELAY", "200")
        .subscribe(
            topic,
            "*",
            (AsyncMessageListener)
                (message, context) -> {
                  CompletableFuture<Void> unused =
                      CompletableFuture.runAsync(() -> {
                        received.add(Kit.text(message) + message.getReconsumeTimes());
                        context.commit(
                            message.getReconsumeTimes() == 0
                                ? Action.ReconsumeLater
                                : Action.CommitMessage);
                      });
                });

    Kit.send(kit.producer(), topic, "m");

    Kit.awaitReceived(received, "m0", "m1");
    Kit.assertStays(received, "m0", "m1");
  }

  /** A listener that records each order. */
  private final class Orders implements GenericMessageListener<Order> {

    @Override
    public Action consume(GenericMessage<Order> message, MessageConsumeContext context) {
      received.add(message.getValue().toString());
      return Action.CommitMessage;
    }

    @Override
    public Class<Order> payloadClass() {
      return Order.class;
    }
  }

  /** An asynchronous listener that records each text. */
  private final class Texts implements AsyncGenericMessageListener<String> {

    @Override
    public void consume(GenericMessage<String> message, AsyncConsumeContext context) {
      received.add("text " + message.getValue());
      context.commit(Action.CommitMessage);
    }

    @Override
    public Class<String> payloadClass() {
      return String.class;
    }
  }

  @Test
  void genericListenersGetTheObjectsThatWereSent() {
    String topic = kit.topic(1);
    Properties format =
        Kit.properties(
            "serializer",
            TextTable.Writer.class.getName(),
            "deserializer",
            TextTable.Reader.class.getName());
    Producer producer = kit.started(kit.accessPoint().createProducer(format));
    producer.send(
        producer
            .<Order>messageBuilder()
            .withTopic(topic)
            .withTags("new")
            .withValue(new Order("ann", 7))
            .build());

    consumer("deserializer", TextTable.Reader.class.getName())
        .subscribe(topic, "new", new Orders());
    Kit.awaitReceived(received, "Order[customer=ann, price=7]");
    consumer("deserializer", TextTable.Reader.class.getName())
        .subscribe(topic, MessageSelector.byTag("new"), new Orders());
    Kit.awaitReceived(received, "Order[customer=ann, price=7]", "Order[customer=ann, price=7]");
    received.clear();
    consumer().subscribe(topic, "new", new Texts());
    consumer().subscribe(topic, MessageSelector.byTag("new"), new Texts());
    Kit.awaitReceived(received, "text ann;7", "text ann;7");
  }

  @Test
  void asyncListenersTakeSelectorsToo() {
    String topic = pricedMessages();

    consumer()
        .subscribe(
            topic,
            MessageSelector.bySql("price = 10"),
            (AsyncMessageListener)
                (message, context) -> {
                  received.add(Kit.text(message));
                  context.commit(Action.CommitMessage);
                });

    Kit.awaitReceived(received, "green10");
  }

  @Test
  void batchListenersGetMessagesTogetherAndAgain() {
    String topic = pricedMessages();
    BatchConsumer consumer =
        kit.started(kit.accessPoint().createBatchConsumer(kit.group("RETRY_DELAY", "200")));

    consumer.subscribe(
        topic,
        null,
        (BatchMessageListener)
            (messages, context) -> {
              messages.forEach(each -> received.add(Kit.text(each) + each.getReconsumeTimes()));
              return messages.get(0).getReconsumeTimes() == 0
                  ? Action.ReconsumeLater
                  : Action.CommitMessage;
            });

    Kit.awaitReceived(received, "red10", "green100", "blue1000", "red11", "green101", "blue1001");
    consumer.unsubscribe(topic);
    kit.producer().send(priced(topic, "red", 5));
    assertThat(received).hasSize(6);
  }

  @Test
  void genericBatchListenersGetObjects() {
    String topic = pricedMessages();
    BatchConsumer consumer = kit.started(kit.accessPoint().createBatchConsumer(kit.group()));

    consumer.subscribe(
        topic,
        "green",
        new GenericBatchMessageListener<String>() {
          @Override
          public Action consume(
              List<GenericMessage<String>> messages, MessageConsumeContext context) {
            messages.forEach(each -> received.add(each.getValue()));
            return Action.CommitMessage;
          }

          @Override
          public Class<String> payloadClass() {
            return String.class;
          }
        });

    Kit.awaitReceived(received, "green10");
  }

  @Test
  void twoInstancesShareWhatTwoThreadsSend() throws Exception {
    String topic = kit.topic(4);
    Properties group = kit.group();
    for (int i = 0; i < 2; i++) {
      Consumer consumer = kit.accessPoint().createConsumer(group);
      consumer.subscribe(topic, "*", keeping);
      kit.started(consumer);
    }
    Producer producer = kit.producer();
    CompletableFuture<Void> other =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 100; i++) {
            Kit.send(producer, topic, "a" + i);
          }
        });
    for (int i = 0; i < 100; i++) {
      Kit.send(producer, topic, "b" + i);
    }
    other.get();

    org.awaitility.Awaitility.await()
        .atMost(Kit.AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(received).hasSize(200));
    assertThat(received).doesNotHaveDuplicates();
  }
}
