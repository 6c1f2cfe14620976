package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code ./mq bench speed --what flood}, which measures the latency of a client with a low
 * send rate while another client sends to another topic as fast as it can. The cases are measured
 * in alternating rounds, and the first round is a warm-up.
 */
record FloodBenchmark(SpeedRun run) {

  private static final int QUIET_RATE = 1_000;

  /**
   * The number of unmeasured messages that the quiet client sends first. During these 1.5 s, the
   * flooding client reaches its in-flight limit and uses up the initial burst that its quota
   * allows, which is one second's worth of messages.
   */
  private static final int LEAD_IN_MESSAGES = QUIET_RATE * 3 / 2;

  private enum Flood {
    NONE,
    /** The flood is sent asynchronously through the measured product's own client. */
    CLIENT,
    /**
     * The flood consists of one request per message, as the asynchronous producer of the official
     * client sends them.
     */
    SINGLES
  }

  private record Case(String name, ComparedServer side, Flood flood, boolean hasQuota) {

    boolean isAtTopRate() {
      return flood != Flood.NONE && !hasQuota;
    }
  }

  private record Result(Histogram latencies, long errors, long floodMessages, long nanos) {

    Result plus(Result other) {
      return new Result(
          LatencyResult.sum(latencies, other.latencies),
          errors + other.errors,
          floodMessages + other.floodMessages,
          nanos + other.nanos);
    }

    double millis(double percentile) {
      return LatencyResult.millis(latencies, percentile);
    }
  }

  void compare() throws Exception {
    ComparedServer own = run.sides().escrowMq();
    Case alone = new Case("alone", own, Flood.NONE, false);
    Case limited = new Case("flood with a quota", own, Flood.CLIENT, true);
    Case unlimited = new Case("flood without a quota", own, Flood.CLIENT, false);
    List<Case> cases =
        new ArrayList<>(
            List.of(
                alone,
                limited,
                unlimited,
                new Case("single sends without a quota", own, Flood.SINGLES, false)));
    Optional<ComparedServer> kafka = run.sides().kafka(true);
    kafka.ifPresent(it -> cases.add(new Case("Kafka, synced: alone", it, Flood.NONE, false)));
    Optional<Case> peer =
        kafka.map(it -> new Case("Kafka, synced: flood", it, Flood.CLIENT, false));
    peer.ifPresent(cases::add);
    run.sides()
        .baseline()
        .ifPresent(it -> cases.add(new Case("baseline jar: flood", it, Flood.CLIENT, false)));

    // Measure the floods without a quota last. They keep the disk busy after they end, which would
    // raise the latencies of the reference cases and make the ratios look too good.
    Map<Case, Result> results = measure(cases.stream().filter(it -> !it.isAtTopRate()).toList());
    results.putAll(measure(cases.stream().filter(Case::isAtTopRate).toList()));
    print(results);
    printRatio(results, limited, alone, "2");
    peer.ifPresent(it -> printRatio(results, unlimited, it, "0.5"));
  }

  private Map<Case, Result> measure(List<Case> cases) throws Exception {
    Map<Case, Result> results = new LinkedHashMap<>();
    for (int round = run.options().number("warm-seconds") > 0 ? 0 : 1;
        round <= run.options().number("turns");
        round++) {
      for (Case next : cases) {
        Result result = turn(next);
        if (round > 0) {
          results.merge(next, result, Result::plus);
        }
      }
    }
    return results;
  }

  private Result turn(Case measured) throws Exception {
    MeasuredBroker broker = measured.side().broker();
    int bodyBytes = run.options().bodyBytes();
    TopicSpec quiet =
        run.runner().createUnreadTopic(measured.side(), bodyBytes, TopicSpec.Goal.LATENCY);
    TopicSpec flooded =
        run.runner().createUnreadTopic(measured.side(), bodyBytes, TopicSpec.Goal.THROUGHPUT);
    if (measured.hasQuota()) {
      ((RemotingBroker) broker).limitMessagesIn(flooded, run.options().number("quota"));
    }
    Result result;
    try (ErrorCountingSender sender =
            new ErrorCountingSender(quietSender(broker, quiet), new AtomicLong());
        ExecutorService thread = Executors.newSingleThreadExecutor()) {
      sender.sendAndWait();
      Future<Long> flood = thread.submit(() -> flood(measured, flooded));
      long acknowledged = 1 + paced(sender, LEAD_IN_MESSAGES).getTotalCount();
      long storedBefore = broker.storedMessages(flooded);
      long startNanos = System.nanoTime();
      Histogram latencies = paced(sender, quietMessages());
      long floodMessages = broker.storedMessages(flooded) - storedBefore;
      result =
          new Result(
              latencies, sender.errors().get(), floodMessages, System.nanoTime() - startNanos);
      requireStored(broker, flooded, flood.get());
      requireStored(broker, quiet, acknowledged + latencies.getTotalCount() - result.errors());
    }
    broker.discard(quiet);
    broker.discard(flooded);
    new UsageMeter(broker).awaitQuiet();
    return result;
  }

  /**
   * Returns a sender that does not share its connection with the flooding client. With Kafka, every
   * sender already has its own producer.
   */
  private static MessageSender quietSender(MeasuredBroker broker, TopicSpec topic) {
    return broker instanceof RemotingBroker own ? own.secondSender(topic) : broker.sender(topic);
  }

  private long quietMessages() {
    return (long) QUIET_RATE * run.options().number("latency-seconds");
  }

  private long flood(Case measured, TopicSpec topic) throws Exception {
    if (measured.flood() == Flood.NONE) {
      return 0;
    }
    Workload workload =
        measured.flood() == Flood.CLIENT
            ? Workload.pipelined(topic.bodyBytes())
            : Workload.rawSingles(topic.bodyBytes(), run.options().number("in-flight"));
    Duration length =
        Duration.ofMillis((LEAD_IN_MESSAGES + quietMessages()) * 1_000 / QUIET_RATE + 200);
    try (SendLoad load = workload.open(measured.side().broker(), topic)) {
      return load.run(length, Integer.MAX_VALUE);
    }
  }

  private static Histogram paced(MessageSender sender, long messages) throws Exception {
    return new OpenLoopLoad(sender).run(QUIET_RATE, messages, () -> false);
  }

  private static void requireStored(MeasuredBroker broker, TopicSpec topic, long acknowledged)
      throws Exception {
    long stored = broker.storedMessages(topic);
    if (stored < acknowledged) {
      throw new IllegalStateException(
          "%s acknowledged %s messages, but stored %s"
              .formatted(broker.name(), acknowledged, stored));
    }
  }

  private void print(Map<Case, Result> results) {
    String row = "%-34s %9s %9s %9s %9s %12s%n";
    run.print(
        "%na quiet client at %,d messages/s of %d B, in ms from the due moment; the quota is %,d messages/s%n",
        QUIET_RATE, run.options().bodyBytes(), run.options().number("quota"));
    run.print(row, "", "p50", "p99", "p99.9", "errors", "flood msg/s");
    results.forEach((measured, result) ->
        run.print(
            "  %-32s %9.2f %9.2f %9.2f %9d %,12.0f%n",
            measured.name(),
            result.millis(50),
            result.millis(99),
            result.millis(99.9),
            result.errors(),
            result.floodMessages() * 1e9 / (double) result.nanos()));
  }

  private void printRatio(Map<Case, Result> results, Case measured, Case reference, String goal) {
    double ratio =
        Objects.requireNonNull(results.get(measured)).millis(99)
            / Objects.requireNonNull(results.get(reference)).millis(99);
    run.print(
        "p99 of '%s' to '%s': %.2f (goal: at most %s)%n",
        measured.name(), reference.name(), ratio, goal);
  }

  /**
   * Wraps a sender so that a failed send is counted in {@code errors} and does not end the load.
   * The time until the failure counts as its latency.
   */
  private record ErrorCountingSender(MessageSender sender, AtomicLong errors)
      implements MessageSender {

    @Override
    public @Nullable Future<?> trySend() {
      return sender.trySend();
    }

    @Override
    public boolean trySend(Consumer<@Nullable Throwable> completion) {
      return sender.trySend(failure -> {
        if (failure != null) {
          errors.incrementAndGet();
        }
        completion.accept(null);
      });
    }

    @Override
    public void sendAndWait() throws Exception {
      sender.sendAndWait();
    }

    @Override
    public void close() {
      sender.close();
    }
  }
}
