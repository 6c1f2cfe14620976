package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.members.OutageTracker;
import io.escrowmq.broker.topics.GroupRateLimiter;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.permits.CallGate;
import io.escrowmq.light.internal.permits.PermitBroker;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The light client's gates against the broker's rate limiter and outage tracker, in simulated time.
 * This module is the first that has both.
 */
final class CallGateTest {
  private static final List<String> TOPICS = List.of("orders");
  private static final int THREADS = 8;
  private static final long OUTAGE_MS = 120_000;

  private record Event(long atMs, long number, Runnable task) {}

  private record Call(long startMs, int order) {}

  private final ManualTimeSource time = new ManualTimeSource();
  private final Random random = new Random(1);
  private final Queue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::number));
  private final List<Call> succeeded = new ArrayList<>();
  private final List<Call> failed = new ArrayList<>();
  private final List<Integer> usedAnAttempt = new ArrayList<>();
  private final Set<Integer> badOrders = new HashSet<>();
  private GroupRateLimiter limiter = new GroupRateLimiter(time);
  private OutageTracker outages = new OutageTracker(time);
  private boolean brokerDown;
  private long nowMs;
  private long eventCount;
  private long downUntilMs;
  private long failureTakesMs = 10;
  private int batchSize = 1;
  private boolean stalls;

  @ParameterizedTest
  @CsvSource({"1, 10", "3, 10", "3, 5000", "3, 10000"})
  void anOutageOfTwoMinutesCostsAtMost50CallsAndEndsWithin5Seconds(int count, long failureMs) {
    failureTakesMs = failureMs;
    for (int phaseMs = 0; phaseMs < 4_500; phaseMs += 100) {
      downUntilMs = nowMs + OUTAGE_MS + phaseMs;
      List<Instance> instances = start(count, Optional.empty(), 200);
      runUntil(downUntilMs);
      assertThat(instances)
          .allMatch(
              it -> it.gate.pauseReason().orElseThrow().endsWith("ConnectException: refused"));
      runUntil(downUntilMs + 5_000);
      assertThat(instances).allMatch(it -> it.gate.pauseReason().isEmpty());
      runUntil(downUntilMs + 20_000);
      assertThat(failed).hasSizeLessThanOrEqualTo(50);
      assertThat(usedAnAttempt).isEmpty();
      assertThat(succeeded).hasSize(200);
      assertThat(outages.of("g")).isEmpty();
      instances.forEach(it -> it.stopped = true);
      failed.clear();
      succeeded.clear();
    }
  }

  @Test
  void afterTheProbeTheOldestMessagesRunFirst() {
    downUntilMs = 30_000;
    start(1, Optional.empty(), 200);
    runUntil(40_000);
    assertThat(succeeded.stream().skip(1).map(Call::order).toList()).hasSize(199).isSorted();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void badMessagesBecomeOrdinaryFailuresAndTheOthersRun(int count) {
    badOrders.addAll(List.of(0, 1, 2, 50));
    List<Instance> instances = start(count, Optional.empty(), 200);
    runUntil(60_000);
    assertThat(succeeded).hasSize(196);
    assertThat(usedAnAttempt).containsExactlyInAnyOrderElementsOf(badOrders);
    assertThat(instances).allMatch(it -> it.gate.pauseReason().isEmpty());
  }

  @Test
  void anInstanceWithOnlyABadMessageLetsTheOthersProbe() {
    downUntilMs = 10_000;
    badOrders.add(0);
    List<Instance> instances = start(2, Optional.empty(), 20);
    instances.getFirst().ready.retainAll(List.of(0));
    runUntil(20_000);
    assertThat(succeeded).hasSize(10);
  }

  @Test
  void instancesThatDieOrLoseTheirMessagesDoNotProlongThePause() {
    downUntilMs = 30_000;
    List<Instance> instances = start(3, Optional.empty(), 30);
    runUntil(20_000);
    instances.get(0).stopped = true;
    instances.get(1).ready.clear();
    runUntil(29_000);
    assertThat(instances.get(1).gate.pauseReason()).isEmpty();
    runUntil(35_000);
    assertThat(succeeded).hasSize(10);
  }

  @Test
  void aRestartedBrokerLearnsTheOutageAgain() {
    downUntilMs = OUTAGE_MS;
    start(3, Optional.empty(), 200);
    runUntil(60_000);
    outages = new OutageTracker(time);
    runUntil(61_000);
    assertThat(outages.of("g").orElseThrow().since().toEpochMilli() - ManualTimeSource.START_MS)
        .isLessThan(1_000);
    runUntil(OUTAGE_MS + 6_000);
    assertThat(succeeded).hasSize(200);
    assertThat(failed).hasSizeLessThanOrEqualTo(50);
  }

  @Test
  void withoutABrokerEachInstanceProbesByItself() {
    brokerDown = true;
    downUntilMs = 30_000;
    start(3, Optional.empty(), 30);
    runUntil(35_000);
    assertThat(succeeded).hasSize(30);
    assertThat(failed).hasSizeLessThan(40);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 5, 1000, 1",
    "3, 5, 1000, 1",
    "3, 5, 1000, 10",
    "3, 2, 60000, 1",
    "3, 1000, 1000, 10"
  })
  void noPeriodHasMoreCallsThanTheRate(int count, int calls, long perMs, int batch) {
    batchSize = batch;
    int orders = 12 * calls;
    start(count, Optional.of(new CallGate.Rate(calls, Duration.ofMillis(perMs))), orders);
    runUntil(14 * perMs);
    assertRate(orders, calls, perMs);
  }

  @Test
  void aDelayedResponseCausesNoBurst() {
    stalls = true;
    start(3, Optional.of(new CallGate.Rate(5, Duration.ofSeconds(1))), 150);
    runUntil(45_000);
    assertRate(150, 5, 1_000);
  }

  private void assertRate(int orders, int calls, long perMs) {
    List<Long> starts = succeeded.stream().map(Call::startMs).sorted().toList();
    assertThat(starts).hasSize(orders);
    for (int i = calls; i < orders; i++) {
      assertThat(starts.get(i) - starts.get(i - calls)).isGreaterThanOrEqualTo(perMs);
    }
  }

  @Test
  void callsWaitWhileTheBrokerIsDownAndKeepTheirDistanceAfterItsRestart() {
    start(1, Optional.of(new CallGate.Rate(1, Duration.ofMinutes(1))), 3);
    brokerDown = true;
    runUntil(5_000);
    assertThat(succeeded).isEmpty();
    for (int i = 1; i <= 20; i++) {
      brokerDown = false;
      limiter = new GroupRateLimiter(time);
      runUntil(i * 10_000L);
    }
    assertThat(succeeded).hasSize(3);
    assertThat(succeeded.get(2).startMs() - succeeded.get(0).startMs()).isGreaterThan(120_000);
  }

  private List<Instance> start(int count, Optional<CallGate.Rate> rate, int orders) {
    List<Instance> all =
        IntStream.range(0, count).mapToObj(i -> new Instance("r" + i, rate)).toList();
    IntStream.range(0, orders).forEach(i -> all.get(i % count).ready.add(i));
    all.forEach(it -> after(random.nextInt(100), it::tick));
    return all;
  }

  private void after(long delayMs, Runnable task) {
    events.add(new Event(nowMs + delayMs, eventCount++, task));
  }

  private void runUntil(long endMs) {
    after(endMs - nowMs, () -> {});
    while (!events.isEmpty() && events.element().atMs() <= endMs) {
      Event next = events.remove();
      time.advanceMs(next.atMs() - nowMs);
      nowMs = next.atMs();
      next.task().run();
    }
  }

  /** A subscription whose requests take 1 to 4 ms in each direction. */
  private final class Instance implements PermitBroker, ClientClock {
    final NavigableSet<Integer> ready = new TreeSet<>();
    final CallGate<Integer> gate;
    final String id;
    int running;
    boolean stopped;

    Instance(String id, Optional<CallGate.Rate> rate) {
      this.id = id;
      var rules = new CallGate.Rules(id, rate, List.of(IOException.class));
      this.gate = new CallGate<>(rules, this, this, CallGateTest.this::after, this::dispatch);
    }

    void tick() {
      if (!stopped) {
        gate.tick(canStart());
        dispatch();
        after(100, this::tick);
      }
    }

    boolean canStart() {
      return !stopped && running < THREADS && !ready.isEmpty();
    }

    void dispatch() {
      while (canStart() && !gate.isRefusing()) {
        int allowed = gate.allowance(Math.min(batchSize, ready.size()));
        List<Integer> orders = new ArrayList<>();
        while (orders.size() < allowed) {
          orders.add(gate.choose(ready));
          ready.remove(orders.getLast());
        }
        if (allowed > 0) {
          call(gate.onStart(allowed), orders);
        }
      }
    }

    void call(CallGate.Permit permit, List<Integer> orders) {
      boolean fails = nowMs < downUntilMs || badOrders.contains(orders.getFirst());
      orders.forEach(it -> (fails ? failed : succeeded).add(new Call(nowMs, it)));
      running++;
      after(
          fails ? failureTakesMs : 10,
          () -> {
            running--;
            var failure = new IllegalStateException(new ConnectException("refused"));
            if (!fails) {
              gate.onSuccess(permit);
            } else if (gate.onFailure(permit, orders, failure)) {
              ready.addAll(orders);
            } else {
              usedAnAttempt.addAll(orders);
            }
            gate.onEnd();
            dispatch();
          });
    }

    <T> CompletableFuture<T> ask(Supplier<T> broker) {
      if (brokerDown) {
        return CompletableFuture.failedFuture(new IOException("no broker"));
      }
      CompletableFuture<T> response = new CompletableFuture<>();
      after(
          random.nextInt(1, 5),
          () -> {
            T result = broker.get();
            after(
                stalls && random.nextInt(10) == 0 ? 300 : random.nextInt(1, 5),
                () -> response.complete(result));
          });
      return response;
    }

    @Override
    public CompletableFuture<Schedule> reserve(int calls, long intervalNanos) {
      return ask(() ->
              limiter.reserve("g", null, "orders", new PermitRequest.Calls(calls, intervalNanos)))
          .thenApply(it -> new Schedule(it.calls(), it.delayNanos(), it.intervalNanos()));
    }

    @Override
    public CompletableFuture<Step> reportPause(
        long pausedMs, FailureSummary reason, int probeIntervalMs) {
      var paused = new PermitRequest.Paused(id, pausedMs, ConsumerFailure.UNKNOWN, probeIntervalMs);
      return ask(() -> Step.valueOf(outages.onPaused("g", TOPICS, paused).name()));
    }

    @Override
    public void reportRecovery() {
      var _ =
          ask(() -> {
            outages.onRecovered("g", TOPICS);
            return Step.RESUME;
          });
    }

    @Override
    public long nanos() {
      return time.nanos();
    }

    @Override
    public long nowMs() {
      return time.nowMs();
    }

    @Override
    public RandomGenerator random() {
      return random;
    }
  }
}
