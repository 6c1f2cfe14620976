package io.escrowmq.crash.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.crash.ClientJvm;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.RetryAfter;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Verdict;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A key keeps its order, and one bad message stops nothing else, with POP and by queue. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class KeyOrderIT {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration MOMENT = Duration.ofMillis(20);
  private static final AtomicInteger TOPICS = new AtomicInteger();

  private static ServerProcess server;

  private final String topic = "keys-" + TOPICS.incrementAndGet();
  private final Map<String, Queue<Integer>> effects = new ConcurrentHashMap<>();
  private final BlockingQueue<Received> inbox = new LinkedBlockingQueue<>();
  private final CountDownLatch mayEnd = new CountDownLatch(1);
  private EscrowClient client;

  @BeforeAll
  static void start(@TempDir Path directory) {
    server = ServerProcess.startQuickly(ServerProcess.jar(), directory.resolve("data"), List.of());
  }

  @AfterAll
  static void stop() {
    server.stop();
    server.close();
  }

  @BeforeEach
  void connect() {
    server.request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\",\"queues\":2}");
    client = EscrowClient.at(server.nameServer()).timeout(AWAIT_TIMEOUT).start();
  }

  @AfterEach
  void disconnect() {
    mayEnd.countDown();
    client.close();
  }

  private Listening listening(boolean byQueue) {
    Listening pop = Listening.to(topic, "g-" + topic).retryAfter(MOMENT);
    return byQueue ? pop.byQueue() : pop;
  }

  /** Sends the numbers {@code from} to {@code to - 1} for each of the keys "k0", "k1", ... */
  private void send(int keys, int from, int to) {
    client
        .sendEach(
            IntStream.range(keys * from, keys * to)
                .mapToObj(it -> Outgoing.to(topic, "" + it / keys).orderedBy("k" + it % keys))
                .toList())
        .forEach(CompletableFuture::join);
  }

  private static boolean is(Received message, String key, int number) {
    return message.orderingKey().orElseThrow().equals(key) && message.text().equals("" + number);
  }

  private void apply(Received message) {
    effects
        .computeIfAbsent(message.orderingKey().orElseThrow(), _ -> new ConcurrentLinkedQueue<>())
        .add(Integer.valueOf(message.text()));
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().pollInterval(MOMENT).atMost(AWAIT_TIMEOUT).until(condition);
  }

  private void awaitEffects(int count) {
    await(() -> effects.values().stream().mapToInt(Queue::size).sum() >= count);
  }

  private void assertEachOnceAndInOrder(int keys, int each) {
    awaitEffects(keys * each);
    assertThat(effects)
        .hasSize(keys)
        .allSatisfy((_, ofKey) ->
            assertThat(List.copyOf(ofKey)).isEqualTo(IntStream.range(0, each).boxed().toList()));
  }

  private Received next() throws InterruptedException {
    return Objects.requireNonNull(
        inbox.poll(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS), "nothing came");
  }

  private void listenToDeadLetters() {
    client.listen(Listening.to("%DLQ%g-" + topic, "mourners-" + topic).byQueue(), inbox::add);
  }

  @ParameterizedTest
  @CsvSource({"false, 1", "false, 16", "true, 1", "true, 16"})
  void keysKeepTheirOrderThroughFailures(boolean byQueue, int batchSize) {
    send(40, 0, 100);
    client.listen(
        listening(byQueue),
        batchSize,
        batch -> {
          if (batch.stream().anyMatch(it -> it.offset() % 197 == 0 && it.attempt() < 3)) {
            throw new IOException("not yet");
          }
          batch.forEach(this::apply);
        });

    assertEachOnceAndInOrder(40, 100);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKeysOfAQueueRunInParallel(boolean byQueue) {
    send(64, 0, 2);
    CountDownLatch allRunning = new CountDownLatch(64);
    client.listen(
        listening(byQueue).concurrency(64),
        message -> {
          allRunning.countDown();
          allRunning.await();
          apply(message);
        });

    assertEachOnceAndInOrder(64, 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailingKeyHoldsBackOnlyItself(boolean byQueue) {
    send(10, 0, 100);
    AtomicBoolean mended = new AtomicBoolean();
    client.listen(
        listening(byQueue).ordered(),
        message -> {
          if (is(message, "k0", 1) && !mended.get()) {
            throw new IOException("not yet");
          }
          apply(message);
        });
    awaitEffects(901);
    assertThat(effects.get("k0")).containsExactly(0);

    mended.set(true);

    assertEachOnceAndInOrder(10, 100);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theAttemptsOfAnOrderedListenerOutliveItsSubscription(boolean byQueue) throws Exception {
    client.send(Outgoing.to(topic, "no key"));
    Subscription first =
        client.listen(
            listening(byQueue).ordered(),
            message -> {
              if (message.attempt() == 4) {
                inbox.add(message);
                mayEnd.await();
              }
              throw new IOException("not yet");
            });
    assertThat(next().isFirstRead()).isFalse();
    first.close(Duration.ZERO);

    client.listen(listening(byQueue).ordered(), inbox::add);

    assertThat(next().attempt()).as("three failures, and none for the shutdown").isEqualTo(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeadLetterBlocksItsKeyUnlessTheListenerGivesUp(boolean byQueue) throws Exception {
    send(2, 0, 2);
    client.listen(
        listening(byQueue)
            .onFailure(
                (message, _) -> is(message, "k0", 0) ? Verdict.retry() : Verdict.deadLetter()),
        message -> {
          assertThat(message.text()).isNotEqualTo("0");
          apply(message);
        });
    listenToDeadLetters();
    assertThat(List.of(next().attempt(), next().attempt())).containsExactly(2, 18);

    send(2, 2, 3);

    awaitEffects(2);
    assertThat(effects).containsOnlyKeys("k1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHungCallStopsNeitherItsQueueNorOtherKeys(boolean byQueue) {
    send(2, 0, 3_000);
    send(6, 3_000, 3_001);
    client.listen(
        listening(byQueue),
        message -> {
          if (is(message, "k0", 0)) {
            mayEnd.await();
          }
          apply(message);
        });
    awaitEffects(3_005);
    assertThat(effects).doesNotContainKey("k0");

    mayEnd.countDown();

    awaitEffects(6_006);
    assertThat(List.copyOf(effects.get("k0"))).isSorted().hasSize(3_001);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCallThatExceedsItsTimeoutIsAFailedAttempt(boolean byQueue) throws Exception {
    send(1, 0, 1);
    client.listen(
        listening(byQueue).timeout(Duration.ofMillis(100)).attempts(2), _ -> mayEnd.await());
    listenToDeadLetters();

    Received letter = next();

    assertThat(letter.attempt()).isEqualTo(3);
    assertThat(letter.exceptionMessage().orElseThrow()).contains("timeout of 100 ms");
  }

  /** Waits for 30 s, after which a call counts as hung. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("campaign")
  void aSkipAbortsAHungCallAndItsKeyContinues(boolean byQueue) throws Exception {
    send(1, 0, 2);
    client.listen(
        byQueue ? listening(true) : listening(false).lease(Duration.ofSeconds(6)),
        message -> {
          inbox.add(message);
          if (message.text().equals("0")) {
            mayEnd.await();
          }
        });
    Received hung = next();
    String group = "/api/v1/groups/g-" + topic;
    await(() -> server.get(group + "/waiting-keys").contains("RUNNING"));

    server.request(
        "POST",
        group + "/skips",
        "{\"topic\":\"%s\",\"queue\":%s,\"offset\":0}".formatted(topic, hung.queue()));

    assertThat(next().text()).isEqualTo("1");
  }

  @Test
  void aQueuesNewOwnerRepeatsNeitherRunningNorFinishedCalls() throws Exception {
    send(20, 0, 5);
    AtomicInteger hanging = new AtomicInteger();
    Set<Integer> hungQueues = ConcurrentHashMap.newKeySet();
    Subscription leaving =
        client.listen(
            listening(true),
            message -> {
              apply(message);
              if (message.text().equals("1") && hungQueues.add(message.queue())) {
                hanging.incrementAndGet();
                mayEnd.await();
              }
            });
    awaitEffects(94);
    assertThat(hanging).hasValue(2);

    try (EscrowClient joining = EscrowClient.at(server.nameServer()).start()) {
      AtomicInteger taken = new AtomicInteger();
      joining.listen(
          listening(true),
          message -> {
            apply(message);
            taken.incrementAndGet();
          });
      Thread pause =
          Thread.startVirtualThread(() -> leaving.close(ChronoUnit.FOREVER.getDuration()));
      send(20, 5, 10);
      awaitEffects(184);
      mayEnd.countDown();
      pause.join();

      assertEachOnceAndInOrder(20, 10);
      assertThat(taken).hasPositiveValue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPostponedMessageWaitsOnTheBrokerAndLosesNoAttempt(boolean byQueue) throws Exception {
    send(2, 0, 3);
    Set<String> postponed = ConcurrentHashMap.newKeySet();
    Subscription first =
        client.listen(
            listening(byQueue).attempts(1),
            message -> {
              postponed.add(message.id());
              throw new IllegalStateException(new RetryAfter(MOMENT));
            });
    await(() -> postponed.size() == 2);
    first.close();

    client.listen(
        listening(byQueue).attempts(1),
        message -> {
          apply(message);
          inbox.add(message);
        });

    assertEachOnceAndInOrder(2, 3);
    assertThat(next().attempt()).isOne();
  }

  @Test
  void onlyTheMessageThatEndsItsProcessBecomesADeadLetter() throws Exception {
    crashUntilDeadLetter(false);
  }

  /** Waits for a lease of 15 s. */
  @Test
  @Tag("campaign")
  void byQueueOnlyTheMessageThatEndsItsProcessBecomesADeadLetter() throws Exception {
    crashUntilDeadLetter(true);
  }

  private void crashUntilDeadLetter(boolean byQueue) throws Exception {
    for (String text : List.of("before", "poison", "after")) {
      client.send(Outgoing.to(topic, text).orderedBy("one"));
    }
    listenToDeadLetters();
    List<Process> started = new ArrayList<>();
    try {
      await(() -> {
        if (started.isEmpty() || !started.getLast().isAlive()) {
          started.add(
              ClientJvm.command(
                      List.of(),
                      CrashingListenerMain.class,
                      server.nameServer(),
                      topic,
                      "" + byQueue)
                  .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                  .redirectError(ProcessBuilder.Redirect.DISCARD)
                  .start());
        }
        return !inbox.isEmpty() && server.get("/api/v1/groups/g-" + topic).contains("\"lag\":0,");
      });
    } finally {
      started.forEach(Process::destroyForcibly);
    }

    assertThat(started).as("two crashes, one alone, and the survivor").hasSize(4);
    assertThat(inbox).extracting(Received::text).containsExactly("poison");
    assertThat(next().exceptionMessage().orElseThrow()).contains("process ended during the call");
  }
}
