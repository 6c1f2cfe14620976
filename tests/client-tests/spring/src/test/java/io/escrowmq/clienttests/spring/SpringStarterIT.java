package io.escrowmq.clienttests.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.clienttests.spring.Application.Order;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.client.producer.RequestCallback;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionState;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.support.MessageBuilder;

/**
 * Tests rocketmq-spring-boot-starter 2.3.5 on Spring Boot 4, unchanged except for the name server
 * address.
 */
@Tag("campaign")
final class SpringStarterIT {
  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private static RunningApplication running;
  private static RocketMQTemplate template;

  @BeforeAll
  static void start() throws IOException {
    running = RunningApplication.start();
    template = running.template();
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @Test
  void objectsArriveAsTheyWereSent() {
    assertThat(template.syncSend(topic("orders"), new Order("plain", 1)).getSendStatus())
        .isEqualTo(SendStatus.SEND_OK);
    template.convertAndSend(topic("orders"), new Order("converted", 2));
    template.sendOneWay(topic("orders"), new Order("one-way", 3));
    awaitHeard("orders", new Order("plain", 1), new Order("converted", 2), new Order("one-way", 3));
  }

  @Test
  void tagsSelect() {
    template.syncSend(topic("tagged") + ":red", "red");
    template.syncSend(topic("tagged") + ":green", "green");
    template.syncSend(topic("tagged") + ":blue", "blue");
    awaitHeard("tagged", "red", "blue");
  }

  @Test
  void propertiesSelect() {
    for (int amount : List.of(5, 50)) {
      template.syncSend(
          topic("filtered"),
          MessageBuilder.withPayload("amount " + amount).setHeader("amount", amount).build());
    }
    awaitHeard("filtered", "amount 50");
    assertThat(heard("filtered")).doesNotContain("amount 5");
  }

  @Test
  void batchesAndAsynchronousSendsArrive() {
    template.syncSend(
        topic("tagged") + ":red",
        List.of(
            MessageBuilder.withPayload("batch 1").build(),
            MessageBuilder.withPayload("batch 2").build()));
    CompletableFuture<SendResult> sent = new CompletableFuture<>();
    template.asyncSend(
        topic("tagged") + ":red",
        "asynchronous",
        new SendCallback() {
          @Override
          public void onSuccess(SendResult result) {
            sent.complete(result);
          }

          @Override
          public void onException(Throwable failure) {
            sent.completeExceptionally(failure);
          }
        });
    assertThat(sent)
        .succeedsWithin(AWAIT_TIMEOUT)
        .satisfies(result -> assertThat(result.getSendStatus()).isEqualTo(SendStatus.SEND_OK));
    awaitHeard("tagged", "batch 1", "batch 2", "asynchronous");
  }

  /**
   * Sends repeatedly, because a broadcast consumer starts at the end of a queue when it first reads
   * the queue.
   */
  @Test
  void everyoneHearsABroadcast() {
    await()
        .atMost(AWAIT_TIMEOUT)
        .until(() -> {
          template.syncSend(topic("told"), "to all");
          return heard("told").contains("to all") && heard("told too").contains("to all");
        });
  }

  @Test
  void orderIsKept() {
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      template.syncSendOrderly(topic("ordered"), "step " + i, "the same key");
      sent.add("step " + i);
    }
    await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> assertThat(heard("ordered")).isEqualTo(sent));
  }

  @Test
  void aFailedMessageComesAgain() {
    template.syncSend(topic("flaky"), "m");
    awaitHeard("flaky", 0, 1);
  }

  /**
   * Uses the callback. In the starter's client 5.3.2, a synchronous request times out as soon as it
   * is sent (apache/rocketmq issue 9319), and a callback is called with null at that moment. {@link
   * SpringRequestIT} tests the template's own methods with a corrected client.
   */
  @Test
  void questionsAreAnswered() throws Exception {
    List<String> answers = new CopyOnWriteArrayList<>();
    template
        .getProducer()
        .request(
            new Message(topic("asked"), "question".getBytes(UTF_8)),
            new RequestCallback() {
              @Override
              public void onSuccess(@Nullable Message answer) {
                if (answer != null) {
                  answers.add(new String(answer.getBody(), UTF_8));
                }
              }

              @Override
              public void onException(Throwable failure) {
                answers.add("failed: " + failure);
              }
            },
            60_000);
    await().atMost(AWAIT_TIMEOUT).until(() -> !answers.isEmpty());
    assertThat(answers).containsExactly("answer to question");
  }

  @Test
  void messagesCanBePulled() {
    template.syncSend(topic("pulled"), "pull me");
    List<String> received = new ArrayList<>();
    await()
        .atMost(AWAIT_TIMEOUT)
        .until(() -> {
          received.addAll(template.receive(String.class, 1_000));
          return received.contains("pull me");
        });
    assertThat(received).containsExactly("pull me");
  }

  @Test
  void transactionsAreDecidedOnce() {
    String topic = topic("orders");
    for (var state :
        List.of(
            RocketMQLocalTransactionState.COMMIT,
            RocketMQLocalTransactionState.ROLLBACK,
            RocketMQLocalTransactionState.UNKNOWN)) {
      template.sendMessageInTransaction(
          topic, MessageBuilder.withPayload(new Order("tx-" + state, 0)).build(), state);
    }
    awaitHeard("orders", new Order("tx-COMMIT", 0), new Order("tx-UNKNOWN", 0));
    assertThat(heard("orders")).doesNotContain(new Order("tx-ROLLBACK", 0));
    // On a busy machine, the server may check back the other transactions too, before their
    // decisions arrive.
    assertThat(heard("checked")).anyMatch(order -> order.toString().contains("tx-UNKNOWN"));
  }

  @Test
  void aDelayIsKept() {
    long sentNanos = System.nanoTime();
    template.syncSendDelayTimeMills(topic("tagged") + ":red", "late", 3_000);
    await().atMost(AWAIT_TIMEOUT).until(() -> heard("tagged").contains("late"));
    assertThat(Duration.ofNanos(System.nanoTime() - sentNanos))
        .isGreaterThan(Duration.ofMillis(2_900));
  }

  private static void awaitHeard(String listener, Object... expected) {
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(heard(listener)).contains(expected));
    for (Object one : expected) {
      assertThat(heard(listener).stream().filter(one::equals)).as("%s, once", one).hasSize(1);
    }
  }

  private static List<Object> heard(String listener) {
    return running.heard(listener);
  }

  private static String topic(String name) {
    return running.topic(name);
  }
}
