package io.escrowmq.crash.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the light client against EscrowMQ, including the features that Apache RocketMQ lacks. */
final class LightClientIT extends LightContract {

  private ServerProcess server;

  @BeforeAll
  void start(@TempDir Path directory) {
    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(),
            directory.resolve("data"),
            List.of(
                "--escrowmq.transactions.check-first=1s",
                "--escrowmq.transactions.check-interval=1s"));
  }

  @AfterAll
  void stop() {
    server.stop();
    server.close();
  }

  @Override
  String nameServer() {
    return server.nameServer();
  }

  private EscrowClient member(Map<String, Outcome> journal) {
    return EscrowClient.at(nameServer())
        .transactions("shop", key -> journal.getOrDefault(key, Outcome.UNKNOWN))
        .start();
  }

  @Test
  void anotherMemberAnswersForTransactionsThatWereLeftOpen() throws Exception {
    try (EscrowClient first = member(Map.of())) {
      for (String key : List.of("dropped", "kept")) {
        first.begin(key).sendAll(List.of(Outgoing.to(topic, key + 1), Outgoing.to(topic, key + 2)));
      }
    }
    client.listen(listening, inbox::add);
    try (EscrowClient _ = member(Map.of("kept", Outcome.COMMIT, "dropped", Outcome.ROLLBACK))) {
      assertThat(next(2)).containsExactlyInAnyOrder("kept1", "kept2");
      Awaitility.await()
          .atMost(AWAIT_TIMEOUT)
          .until(() -> server.get("/api/v1/transactions").contains("\"transactions\":[]"));
    }
    assertThat(server.get("/api/v1/topics/" + topic)).contains("\"messages\":2,\"queues\"");
  }

  @Test
  void workThatOutlastsItsLeaseIsDoneOnce() throws Exception {
    client.send(Outgoing.to(topic, "slow"));
    CountDownLatch mayEnd = new CountDownLatch(1);
    client.listen(
        listening.lease(Duration.ofSeconds(4)),
        message -> {
          inbox.add(message);
          mayEnd.await();
        });
    assertThat(next().attempt()).isOne();

    assertThat(inbox.poll(5, TimeUnit.SECONDS)).as("a second delivery").isNull();
    mayEnd.countDown();
  }

  @Test
  void theLastAttemptMakesADeadLetter() throws Exception {
    client.send(Outgoing.to(topic, "poison").property("amount", "2000"));
    client.send(Outgoing.to(topic, "small").property("amount", "2"));
    AtomicInteger attempts = new AtomicInteger();
    client.listen(
        listening.where("amount > 1000").retryAfter(Duration.ofMillis(1)),
        _ -> {
          throw new AssertionError("attempt " + attempts.incrementAndGet());
        });
    client.listen(Listening.to("%DLQ%g-" + topic, "mourners"), inbox::add);

    Received letter = next();
    assertThat(letter.text()).isEqualTo("poison");
    assertThat(attempts).hasValue(17);
    assertThat(letter.attempt()).isEqualTo(18);
    assertThat(letter.property("EMQ_DEATH_REASON")).contains("ATTEMPTS_USED_UP");
    assertThat(letter.exceptionClass()).contains("java.lang.AssertionError");
    assertThat(letter.exceptionMessage()).contains("attempt 17");
  }

  @Test
  void inOrderAQueueChangesHandsBetweenBothClientsWithoutLossOrDisorder() throws Exception {
    server.request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\",\"queues\":4}");
    Map<String, List<Integer>> byKey = new ConcurrentHashMap<>();
    Set<String> lately = ConcurrentHashMap.newKeySet();
    BiConsumer<String, String> note =
        (who, text) -> {
          byKey
              .computeIfAbsent(text.substring(0, 1), _ -> new CopyOnWriteArrayList<>())
              .add(Integer.parseInt(text.substring(1)));
          lately.add(who);
        };
    AtomicInteger sent = new AtomicInteger();
    Consumer<Set<String>> sendUntilHeardBy =
        members ->
            Awaitility.await()
                .atMost(AWAIT_TIMEOUT)
                .until(() -> {
                  lately.clear();
                  int number = sent.getAndIncrement();
                  sendAll(
                      numbers(4).stream()
                          .map(key -> Outgoing.to(topic, key + number).orderedBy(key)));
                  Awaitility.await()
                      .atMost(AWAIT_TIMEOUT)
                      .until(() ->
                          byKey.values().stream().filter(it -> it.contains(number)).count() == 4);
                  return lately.equals(members);
                });
    DefaultMQPushConsumer official = new DefaultMQPushConsumer("g-" + topic);
    official.setNamesrvAddr(nameServer());
    official.setInstanceName(topic);
    official.subscribe(topic, "*");
    official.registerMessageListener(
        (MessageListenerOrderly)
            (all, _) -> {
              all.forEach(one -> note.accept("official", new String(one.getBody(), UTF_8)));
              return ConsumeOrderlyStatus.SUCCESS;
            });

    Subscription light =
        client.listen(listening.byQueue().ordered(), it -> note.accept("light", it.text()));
    sendUntilHeardBy.accept(Set.of("light"));
    official.start();
    try {
      sendUntilHeardBy.accept(Set.of("light", "official"));
      light.close();
      sendUntilHeardBy.accept(Set.of("official"));
    } finally {
      Thread.ofVirtual().start(official::shutdown);
    }

    assertThat(byKey.values()).containsOnly(IntStream.range(0, sent.get()).boxed().toList());
  }

  @Test
  @Tag("campaign")
  void aPopListenerBesideMembersThatReadByQueueRepeatsNothing() throws Exception {
    List<String> processed = new CopyOnWriteArrayList<>();
    AtomicInteger sent = new AtomicInteger();
    Runnable sendAndAwait =
        () -> {
          for (int i = 0; i < 200; i++) {
            int number = sent.getAndIncrement();
            client.send(Outgoing.to(topic, Integer.toString(number)).orderedBy("k" + number % 8));
          }
          Awaitility.await().atMost(AWAIT_TIMEOUT).until(() -> processed.size() >= sent.get());
        };
    DefaultMQPushConsumer official = new DefaultMQPushConsumer("g-" + topic);
    official.setNamesrvAddr(nameServer());
    official.setInstanceName(topic);
    official.subscribe(topic, "*");
    official.registerMessageListener(
        (MessageListenerOrderly)
            (all, _) -> {
              all.forEach(one -> processed.add(new String(one.getBody(), UTF_8)));
              return ConsumeOrderlyStatus.SUCCESS;
            });

    try (EscrowClient popping = EscrowClient.at(nameServer()).start()) {
      Subscription pop = popping.listen(listening.ordered(), it -> processed.add(it.text()));
      sendAndAwait.run();
      try (Subscription _ =
          client.listen(listening.byQueue().ordered(), it -> processed.add(it.text()))) {
        sendAndAwait.run();
        sendAndAwait.run();
      }
      sendAndAwait.run();
      official.start();
      sendAndAwait.run();
      sendAndAwait.run();
      pop.close();
      sendAndAwait.run();
    } finally {
      official.shutdown();
    }

    assertThat(processed).doesNotHaveDuplicates();
    assertThat(
            processed.stream().map(Integer::valueOf).collect(Collectors.groupingBy(it -> it % 8)))
        .allSatisfy((_, ofKey) -> assertThat(ofKey).isSorted());
  }

  @Test
  @Tag("campaign")
  void theBrokersDeadLetterOfAPopGroupNamesTheException() throws Exception {
    client.send(Outgoing.to(topic, "poison"));
    client.listen(
        listening.retryAfter(Duration.ofMillis(1)),
        message -> {
          throw new IllegalStateException("attempt " + message.attempt());
        });
    client.listen(Listening.to("%DLQ%g-" + topic, "mourners-" + topic).byQueue(), inbox::add);

    assertThat(next().exceptionMessage()).contains("attempt 17");
  }

  @Test
  void anOperatorMovesAGroupPastTheMessageThatHoldsItUp() throws Exception {
    client.send(Outgoing.to(topic, "poison").orderedBy("one"));
    client.listen(
        listening.byQueue().ordered().retryAfter(Duration.ofHours(1)),
        message -> {
          inbox.add(message);
          assertThat(message.text()).isNotEqualTo("poison");
        });
    assertThat(next().text()).isEqualTo("poison");

    server.request(
        "POST",
        "/api/v1/groups/g-" + topic + "/offset-resets",
        "{\"topic\":\"" + topic + "\",\"to\":\"LATEST\",\"expected\":1000}");
    client.send(Outgoing.to(topic, "next").orderedBy("one"));

    assertThat(next().text()).isEqualTo("next");
  }

  @Test
  void byQueueOnlyTheMessageThatIsNotFinishedComesAgain() throws Exception {
    sendAll(numbers(20).stream().map(number -> Outgoing.to(topic, number).orderedBy("one")));
    Subscription first =
        client.listen(
            listening.byQueue().unordered(),
            message -> {
              inbox.add(message);
              if (message.text().equals("7")) {
                new CountDownLatch(1).await();
              }
            });
    assertThat(next(20)).containsExactlyInAnyOrderElementsOf(numbers(20));
    Awaitility.await()
        .atMost(AWAIT_TIMEOUT)
        .until(() -> server.get("/api/v1/groups/g-" + topic).contains("\"lag\":1,"));
    Thread.currentThread()
        .interrupt(); // With the interrupt flag set, close() does not wait for the listener.
    first.close();
    assertThat(Thread.interrupted()).isTrue();

    client.listen(listening.byQueue().ordered(), inbox::add);

    client.send(Outgoing.to(topic, "marker").orderedBy("one"));

    assertThat(Stream.of(next(), next()).map(it -> it.text() + " " + it.attempt()))
        .containsExactly("7 1", "marker 1");
  }

  @Test
  void messagesOfCompressedBatchesArriveAsTheyWereSentInBothModes() throws Exception {
    List<Outgoing> messages =
        numbers(700).stream()
            .map(it -> Outgoing.to(topic, it).tag("t" + it).key("k" + it).property("p", it))
            .toList();
    List<String> expected = new ArrayList<>();
    try (EscrowClient compressing = EscrowClient.at(nameServer()).compressBatches(true).start()) {
      for (CompletableFuture<Sent> sent : compressing.sendEach(messages)) {
        int n = expected.size();
        expected.add("%s %d t%d [k%d] {p=%d}".formatted(sent.join().id(), n, n, n, n));
      }
    }

    for (Listening mode : List.of(listening.byQueue(), Listening.to(topic, "pop-" + topic))) {
      List<String> got = new ArrayList<>();
      try (Subscription _ = client.listen(mode, 100, inbox::addAll)) {
        while (got.size() < messages.size()) {
          Received it = next();
          got.add(
              "%s %s %s %s %s"
                  .formatted(it.id(), it.text(), it.tag().orElse(""), it.keys(), it.properties()));
        }
      }
      assertThat(Set.copyOf(got)).isEqualTo(Set.copyOf(expected));
    }
  }

  @Test
  void aFastListenerGetsPastAFailedAndABlockedMessageOfABatch() throws Exception {
    int count = 6_000;
    sendAll(numbers(count).stream().map(number -> Outgoing.to(topic, number).orderedBy("one")));
    Set<String> seen = ConcurrentHashMap.newKeySet();
    CountDownLatch unblock = new CountDownLatch(1);
    Subscription subscription =
        client.listen(
            listening.byQueue().unordered().retryAfter(MOMENT),
            message -> {
              if (message.text().equals("2500") && message.attempt() == 1) {
                throw new IllegalStateException("not yet");
              }
              if (!seen.add(message.text())) {
                inbox.add(message);
              }
              if (message.text().equals("5000")) {
                unblock.await();
              }
            });

    Awaitility.await().atMost(AWAIT_TIMEOUT).until(() -> seen.size() == count);
    Awaitility.await("the position to pass all but the blocked message")
        .atMost(AWAIT_TIMEOUT)
        .until(() -> server.get("/api/v1/groups/g-" + topic).contains("\"lag\":1,"));
    unblock.countDown();
    subscription.close();
    assertThat(inbox).as("duplicates").isEmpty();

    client.listen(listening.byQueue().ordered(), inbox::add);
    client.send(Outgoing.to(topic, "marker").orderedBy("one"));
    assertThat(next().text()).isEqualTo("marker");
  }

  @Test
  void aWrongConditionIsTrouble() {
    client.send(Outgoing.to(topic, "any"));
    Subscription subscription = client.listen(listening.where("amount >"), inbox::add);

    Awaitility.await().atMost(AWAIT_TIMEOUT).until(() -> subscription.lastError().isPresent());
    assertThat(subscription.lastError().orElseThrow().kind())
        .isEqualTo(ClientException.Kind.REFUSED);
  }

  @Test
  void aRequestThatNobodyAnswersSaysThatItIsStored() {
    client.send(Outgoing.to(topic, "first"));

    assertThatThrownBy(() -> client.request(Outgoing.to(topic, "anybody?"), Duration.ofSeconds(3)))
        .isInstanceOfSatisfying(
            ClientException.class,
            it -> assertThat(it.kind()).isEqualTo(ClientException.Kind.NO_REPLY));
  }

  @Test
  void anIdempotencyKeyNamesAMessageForBothClients() throws Exception {
    Outgoing payment = Outgoing.to(topic, "paid").idempotencyKey("p-17");
    Sent first = client.send(payment);
    assertThat(client.send(payment)).isEqualTo(first);
    assertThatThrownBy(() -> client.send(Outgoing.to(topic, "other").idempotencyKey("p-17")))
        .hasMessageContaining("another message has this key");

    DefaultMQProducer official = official();
    try {
      Message again = new Message(topic, "paid".getBytes(UTF_8));
      again.putUserProperty("EMQ_IDEMPOTENCY_KEY", "p-17");
      assertThat(official.send(again).getTransactionId()).isEqualTo(first.id());
    } finally {
      Thread.ofVirtual().start(official::shutdown);
    }
    assertThat(server.get("/api/v1/topics/" + topic)).contains("\"messages\":1,\"queues\"");
  }
}
