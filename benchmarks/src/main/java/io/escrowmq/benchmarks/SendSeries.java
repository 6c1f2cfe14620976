package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.TransactionServers.RunningServer;
import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RoundResults;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds of either plain or transactional sends on one server. Decisions are one-way
 * requests that a broker may keep processing for seconds, so the rate is the number of visible
 * messages divided by the time until the last of them became visible.
 */
final class SendSeries {

  /** A server counts as idle when it uses at most this much CPU time in one sampling interval. */
  private static final Duration MAX_IDLE_CPU_TIME = Duration.ofMillis(20);

  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);
  private static final Duration IDLE_WAIT_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration RECOUNT_INTERVAL = Duration.ofMillis(20);
  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(3);

  private final String name;
  private final OfficialProducers producers;
  private final ProcessHandle broker;
  private final @Nullable ProcessHandle database;
  private final boolean inTransaction;
  private final RoundResults acknowledged = new RoundResults();
  private final RoundResults visible = new RoundResults();
  private final List<String> rates = new ArrayList<>();
  private final Map<String, Long> usedNanos = new LinkedHashMap<>();

  SendSeries(RunningServer server, boolean inTransaction) {
    this.producers = server.producers();
    this.name = (inTransaction ? "transactional, " : "plain, ") + producers.target().name();
    this.broker = producers.target().pid().flatMap(ProcessHandle::of).orElseThrow();
    this.database = server.database();
    this.inTransaction = inTransaction;
  }

  /** Suspends the server, unless it must keep renewing its lease in a database. */
  void pauseServer() {
    if (database == null) {
      producers.target().pause();
    }
  }

  void resumeServer() {
    producers.target().resume();
  }

  /** Runs one round on a new topic, so that late decisions from earlier rounds are not counted. */
  LoadResult runRound(ClientLoad load, int threads, boolean isMeasured) throws Exception {
    String topic = "bench-" + System.nanoTime();
    long visibleBefore = producers.create(topic);
    Map<String, Long> before = cpuNanos();
    LoadResult sent =
        load.measure(
            threads,
            () -> inTransaction ? producers.sendInTransaction(topic) : producers.send(topic));
    LoadResult counted =
        recount(name, sent, () -> producers.visible(topic) - visibleBefore, PROGRESS_TIMEOUT);
    awaitIdle();
    rates.add(BenchmarkSetup.format(isMeasured ? "%,.0f" : "(%,.0f)", counted.perSecond()));
    if (isMeasured) {
      cpuNanos()
          .forEach((part, nanos) ->
              usedNanos.merge(part, nanos - before.getOrDefault(part, 0L), Long::sum));
      acknowledged.add(sent);
      visible.add(counted);
    }
    return counted;
  }

  /** Returns the visible messages of all measured rounds. */
  LoadResult total() {
    return visible.sum();
  }

  /**
   * Waits until every acknowledged message is visible, and adds that time to the result.
   *
   * @throws IllegalStateException if messages are missing and the count has not grown for {@code
   *     timeout}
   */
  static LoadResult recount(String name, LoadResult sent, Callable<Long> visible, Duration timeout)
      throws Exception {
    long sendsEnded = System.nanoTime();
    long count = visible.call();
    long lastProgress = System.nanoTime();
    while (count < sent.operations() && System.nanoTime() - lastProgress < timeout.toNanos()) {
      TimeUnit.NANOSECONDS.sleep(RECOUNT_INTERVAL.toNanos());
      long next = visible.call();
      if (next > count) {
        count = next;
        lastProgress = System.nanoTime();
      }
    }
    if (count < sent.operations()) {
      throw new IllegalStateException(
          BenchmarkSetup.format(
              "%s: %,d messages are visible, but %,d were acknowledged",
              name, count, sent.operations()));
    }
    return new LoadResult(
        count,
        count * OfficialProducers.BODY_BYTES,
        sent.nanos() + lastProgress - sendsEnded,
        sent.latency());
  }

  /** Returns the CPU time of each part so far. No time is counted in two parts. */
  private Map<String, Long> cpuNanos() throws IOException {
    ProcessHandle client = ProcessHandle.current();
    long brokerCompiler = BenchmarkProcesses.compilerNanos(broker);
    long clientCompiler = BenchmarkProcesses.compilerNanos(client);
    long line = BenchmarkProcesses.threadNanos(client, "simulated-line");
    Map<String, Long> parts = new LinkedHashMap<>();
    parts.put("broker", BenchmarkProcesses.cpuNanos(broker) - brokerCompiler);
    parts.put("client", BenchmarkProcesses.cpuNanos(client) - clientCompiler - line);
    if (database != null) {
      parts.put("database", databaseNanos());
      parts.put("delay proxy", line);
    }
    parts.put("broker's JIT", brokerCompiler);
    parts.put("client's JIT", clientCompiler);
    return parts;
  }

  private long databaseNanos() {
    return database == null ? 0 : BenchmarkProcesses.cpuNanosWithChildren(database);
  }

  /** Waits for background work, so that the work is attributed to the round that caused it. */
  private void awaitIdle() throws InterruptedException {
    long deadline = System.nanoTime() + IDLE_WAIT_TIMEOUT.toNanos();
    long used;
    do {
      long before = BenchmarkProcesses.cpuNanos(broker) + databaseNanos();
      TimeUnit.NANOSECONDS.sleep(SAMPLE_INTERVAL.toNanos());
      used = BenchmarkProcesses.cpuNanos(broker) + databaseNanos() - before;
    } while (used > MAX_IDLE_CPU_TIME.toNanos() && System.nanoTime() < deadline);
  }

  String formatRatio(SendSeries other) {
    return BenchmarkSetup.format(
        "ratio %.2f (of acknowledgements alone: %.2f): %s to %s",
        visible.medianRatio(other.visible),
        acknowledged.medianRatio(other.acknowledged),
        name,
        other.name);
  }

  @Override
  public String toString() {
    LoadResult sum = visible.sum();
    return BenchmarkSetup.format(
        "%s%n%s%n  rounds (warm-up): %s%n  CPU us for each message: %s%n"
            + "  recount: %,d visible of %,d acknowledged at %,.0f/s",
        name,
        sum,
        String.join(" ", rates),
        usedNanos.entrySet().stream()
            .map(it ->
                BenchmarkSetup.format(
                    "%s %.1f", it.getKey(), it.getValue() / 1e3 / sum.operations()))
            .collect(Collectors.joining(", ")),
        sum.operations(),
        acknowledged.sum().operations(),
        acknowledged.sum().perSecond());
  }
}
