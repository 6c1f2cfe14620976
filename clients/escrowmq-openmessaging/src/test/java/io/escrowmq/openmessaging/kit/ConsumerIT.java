package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openmessaging.consumer.BatchMessageListener;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.consumer.MessageListener;
import io.openmessaging.consumer.MessageReceipt;
import io.openmessaging.exception.OMSRuntimeException;
import io.openmessaging.exception.OMSTimeOutException;
import io.openmessaging.interceptor.ConsumerInterceptor;
import io.openmessaging.interceptor.Context;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code Consumer} with polling, with a listener, and with a batch listener. */
@Tag("campaign")
final class ConsumerIT {

  /**
   * A short lease for a test that polls with one consumer. The server accepts a late
   * acknowledgement until the next poll, so such a test does not depend on its speed.
   */
  private static final String ACK_TIMEOUT_MS = "1000";

  @RegisterExtension final Kit kit = new Kit();

  private final List<String> received = new CopyOnWriteArrayList<>();

  private void awaitReceived(String... bodies) {
    await()
        .atMost(Kit.AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(received).containsExactlyInAnyOrder(bodies));
  }

  private static boolean isWaitingForMessages(Thread receiver) {
    return Arrays.stream(receiver.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("awaitNotification"));
  }

  /** Sends a marker, and asserts that the queue has nothing else for the consumer. */
  private void assertOnlyMarkerFollows(Consumer consumer, String queue) {
    Kit.send(kit.producer(), queue, "marker");
    List<Message> messages = consumer.batchReceive(Kit.SOON);
    messages.forEach(each -> consumer.ack(each.getMessageReceipt()));
    assertThat(Kit.texts(messages)).containsExactly("marker");
    assertThat(consumer.batchReceive(0)).isEmpty();
  }

  @Test
  void receiveGivesNullWhenTheTimeIsOver() {
    assertThat(kit.consumer(kit.queue()).receive(300)).isNull();
  }

  @Test
  void receiveWaitsForAMessage() throws Exception {
    String queue = kit.queue();
    Consumer consumer = kit.consumer(queue);
    CompletableFuture<Message> asked =
        CompletableFuture.supplyAsync(() -> consumer.receive(Kit.SOON));

    Kit.send(kit.producer(), queue, "news");

    assertThat(Kit.text(asked.get(Kit.SOON, TimeUnit.MILLISECONDS))).isEqualTo("news");
  }

  @Test
  void receiveReturnsNullWhenTheConsumerIsStopped() throws Exception {
    Consumer consumer = kit.consumer(kit.queue());
    FutureTask<Message> asked = new FutureTask<>(() -> consumer.receive(Long.MAX_VALUE));
    Thread receiver = new Thread(asked);
    receiver.start();
    await().atMost(Kit.AWAIT_TIMEOUT).until(() -> isWaitingForMessages(receiver));

    consumer.stop();

    assertThat(asked.get(Kit.SOON, TimeUnit.MILLISECONDS)).isNull();
  }

  @Test
  void batchReceiveGivesSeveralMessages() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    producer.send(
        List.of(
            producer.createMessage(queue, "a".getBytes(UTF_8)),
            producer.createMessage(queue, "b".getBytes(UTF_8)),
            producer.createMessage(queue, "c".getBytes(UTF_8))));
    Consumer consumer = kit.consumer(queue);

    assertThat(Kit.drain(consumer, 3)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(consumer.batchReceive(100)).isEmpty();
  }

  @Test
  void whatIsAcknowledgedNeverComesAgainAndWhatIsNotDoes() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    Consumer consumer = kit.consumer(queue, "ACK_TIMEOUT", ACK_TIMEOUT_MS);
    Kit.send(producer, queue, "done");
    consumer.ack(consumer.receive(Kit.SOON).getMessageReceipt());
    Kit.send(producer, queue, "forgotten");
    assertThat(Kit.text(consumer.receive(Kit.SOON))).isEqualTo("forgotten");

    // The lease of "done" began earlier, so it has expired when "forgotten" is redelivered.
    Message again = consumer.receive(Kit.SOON);
    consumer.ack(again.getMessageReceipt());

    assertThat(Kit.text(again)).isEqualTo("forgotten");
    assertThat(again.header().getDeliveryCount()).isEqualTo(2);
    assertOnlyMarkerFollows(consumer, queue);
  }

  @Test
  void ackAfterTheMessageWentToAnotherIsRefused() {
    String queue = kit.queue();
    Kit.send(kit.producer(), queue, "slow");
    Consumer consumer = kit.consumer(queue, "ACK_TIMEOUT", ACK_TIMEOUT_MS);
    MessageReceipt old = consumer.receive(Kit.SOON).getMessageReceipt();
    Message again = consumer.receive(Kit.SOON);

    assertThatThrownBy(() -> consumer.ack(old))
        .isInstanceOf(OMSTimeOutException.class)
        .hasMessageContaining("ACK_TIMEOUT");
    consumer.ack(again.getMessageReceipt());
  }

  @Test
  void consumersOfOneIdShareAQueueAndThoseOfAnotherGetEverything() {
    String queue = kit.queue();
    Kit.send(kit.producer(), queue, "a", "b", "c", "d");

    Consumer one = kit.consumer(queue, "CONSUMER_ID", "billing");
    Message first = one.receive(Kit.SOON);
    one.ack(first.getMessageReceipt());

    assertThat(Kit.drain(kit.consumer(queue, "CONSUMER_ID", "billing"), 3))
        .hasSize(3)
        .doesNotContain(Kit.text(first));
    assertThat(Kit.drain(kit.consumer(queue, "CONSUMER_ID", "shipping"), 4)).hasSize(4);
  }

  @Test
  void bindQueueWithAListenerGetsMessagesAndRepeatsThoseThatFailed() {
    String queue = kit.queue();
    Consumer consumer = kit.started(kit.accessPoint("RETRY_DELAY", "200").createConsumer());
    consumer.bindQueue(
        queue,
        (MessageListener)
            (message, context) -> {
              received.add(Kit.text(message) + message.header().getDeliveryCount());
              if (Kit.text(message).equals("bad") && message.header().getDeliveryCount() == 1) {
                throw new IllegalStateException("the first time it goes wrong");
              }
              context.ack();
            });
    assertThat(consumer.getBindQueue()).isEqualTo(queue);

    Kit.send(kit.producer(), queue, "good", "bad");

    awaitReceived("good1", "bad1", "bad2");
    consumer.unbindQueue(queue);
    assertOnlyMarkerFollows(kit.consumer(queue), queue);
  }

  @Test
  void bindQueueWithABatchListenerAcknowledgesSomeOrAll() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    Consumer consumer = kit.accessPoint("RETRY_DELAY", "200").createConsumer();
    consumer.bindQueue(
        queue,
        (BatchMessageListener)
            (messages, context) -> {
              for (Message message : messages) {
                received.add(Kit.text(message) + message.header().getDeliveryCount());
                if (!Kit.text(message).equals("later")) {
                  context.success(message.getMessageReceipt());
                }
              }
              if (messages.get(0).header().getDeliveryCount() == 2) {
                context.ack();
              } else if (Kit.texts(messages).contains("later")) {
                throw new IllegalStateException("only the unacknowledged message is retried");
              }
            });
    kit.started(consumer);

    Kit.send(producer, queue, "now", "later");

    awaitReceived("now1", "later1", "later2");
  }

  @Test
  void suspendAndResumeHoldMessagesBack() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    Consumer consumer = kit.started(kit.accessPoint().createConsumer());
    consumer.bindQueue(
        queue,
        (MessageListener)
            (message, context) -> {
              received.add(Kit.text(message));
              context.ack();
            });
    assertThatThrownBy(consumer::resume).isInstanceOf(OMSRuntimeException.class);

    consumer.suspend();
    assertThat(consumer.isSuspended()).isTrue();
    Kit.send(producer, queue, "held back");
    Consumer other = kit.consumer(queue, "ACK_TIMEOUT", ACK_TIMEOUT_MS);
    // Another consumer of the group gets the first delivery, and leaves it unacknowledged.
    assertThat(other.receive(Kit.SOON).header().getDeliveryCount()).isEqualTo(1);
    assertThat(received).isEmpty();

    consumer.resume();
    assertThat(consumer.isSuspended()).isFalse();
    awaitReceived("held back");
  }

  @Test
  void suspendForATimeEndsByItself() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    Consumer consumer = kit.started(kit.accessPoint().createConsumer());
    consumer.bindQueue(
        queue,
        (MessageListener)
            (message, context) -> {
              received.add(Kit.text(message));
              context.ack();
            });

    consumer.suspend(1_000);
    Kit.send(producer, queue, "after a second");

    awaitReceived("after a second");
    assertThat(consumer.isSuspended()).isFalse();
  }

  @Test
  void unbindQueueEndsTheBindingAndAnotherQueueCanFollow() {
    String queue = kit.queue();
    String next = kit.queue();
    Kit.send(kit.producer(), next, "next");
    Consumer consumer = kit.consumer(queue);
    assertThat(consumer.isBindQueue()).isTrue();
    assertThatThrownBy(() -> consumer.bindQueue(next))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("unbindQueue");

    consumer.unbindQueue(queue);

    assertThat(consumer.isBindQueue()).isFalse();
    assertThat(consumer.getBindQueue()).isNull();
    assertThatThrownBy(() -> consumer.receive(1)).isInstanceOf(OMSRuntimeException.class);
    consumer.bindQueue(next);
    assertThat(Kit.text(consumer.receive(Kit.SOON))).isEqualTo("next");
  }

  @Test
  void interceptorsAreCalledAroundTheListener() {
    String queue = kit.queue();
    Consumer consumer = kit.started(kit.accessPoint().createConsumer());
    ConsumerInterceptor interceptor =
        new ConsumerInterceptor() {
          @Override
          public void preReceive(Message message, Context context) {
            context.attributes().put("seen", Kit.text(message));
          }

          @Override
          public void postReceive(Message message, Context context) {
            received.add("after " + context.attributes().getString("seen"));
          }
        };
    ConsumerInterceptor removed =
        new ConsumerInterceptor() {
          @Override
          public void preReceive(Message message, Context context) {
            received.add("removed");
          }

          @Override
          public void postReceive(Message message, Context context) {
            received.add("removed");
          }
        };
    consumer.addInterceptor(interceptor);
    consumer.addInterceptor(removed);
    consumer.removeInterceptor(removed);
    consumer.bindQueue(
        queue,
        (MessageListener)
            (message, context) -> {
              received.add("listener");
              context.ack();
            });

    Kit.send(kit.producer(), queue, "m");

    awaitReceived("listener", "after m");
    assertThat(received).containsExactly("listener", "after m");
  }

  @Test
  void startAndStopCanBeRepeatedAndKeepTheBinding() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    Consumer consumer = kit.accessPoint().createConsumer();
    consumer.bindQueue(queue);
    for (String body : List.of("first life", "second life")) {
      consumer.start();
      Kit.send(producer, queue, body);
      Message message = consumer.receive(Kit.SOON);
      assertThat(Kit.text(message)).isEqualTo(body);
      consumer.ack(message.getMessageReceipt());
      consumer.stop();
    }
  }
}
