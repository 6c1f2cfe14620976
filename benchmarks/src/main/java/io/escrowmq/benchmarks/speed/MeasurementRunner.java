package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.ThrowingConsumer;
import io.escrowmq.benchmarks.harness.ThrowingRunnable;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;

/**
 * Performs the measurements of {@code ./mq bench speed}. One round on one server, called a
 * <em>turn</em> as in {@code --turns}, creates a topic, sends to the topic, reads every message
 * back and compares the counts. The servers are measured alternately, because the speed of a shared
 * machine varies from minute to minute. Not thread-safe.
 */
final class MeasurementRunner {

  private static final Duration WARM_UP_TURN = Duration.ofSeconds(1);
  private static final Duration NO_TIME_LIMIT = Duration.ofDays(1);
  private static final double MAX_WARM_COMPILER_SHARE = 0.1;
  private static final int PACED_WARM_UP_TURNS = 3;
  private static final int FILLER_BODY_BYTES = 8_192;

  /**
   * The time for which a sender runs before its latency is measured, so that the client has
   * allocated its buffers.
   */
  private static final double LEAD_IN_SECONDS = 0.2;

  private final SpeedOptions options;
  private final Path directory;
  private final Set<WarmUp> warmUps = new HashSet<>();
  private final Map<MeasuredBroker, Long> sentBytes = new HashMap<>();
  private final Map<RateKey, Double> topRates = new HashMap<>();
  private int topics;
  private long verifiedMessages;

  private record WarmUp(MeasuredBroker broker, String load) {}

  private record RateKey(ComparedServer side, Workload workload) {}

  /** A topic and the number of its acknowledged messages. */
  record Backlog(TopicSpec topic, long messages) {
    long bytes() {
      return messages * topic.bodyBytes();
    }
  }

  /** The read of a backlog from the disk, and the sends during that read. */
  record ColdTurn(LatencyResult sends, Measurement read) {}

  /** One round of a measurement on one server. */
  @FunctionalInterface
  private interface Turn<R> {
    R run(ComparedServer side) throws Exception;
  }

  MeasurementRunner(SpeedOptions options, Path directory) {
    this.options = options;
    this.directory = directory;
  }

  long verifiedMessages() {
    return verifiedMessages;
  }

  /**
   * Runs unmeasured rounds on every server that has not had this kind of load yet. Then fills the
   * log of each server that has a size limit, until the server recycles its segments.
   *
   * @param workloads loads of one kind, which are used alternately
   */
  void warmUp(List<ComparedServer> sides, List<Workload> workloads) throws Exception {
    for (ComparedServer side : sides) {
      if (warmUps.add(new WarmUp(side.broker(), workloads.getFirst().kind().name()))) {
        runUntilCompiled(side, workloads);
      }
      fillLog(side);
    }
  }

  /**
   * Warms up for {@code --warm-seconds} per process, and up to twice as long while the JIT
   * compilers are still busy.
   */
  private void runUntilCompiled(ComparedServer side, List<Workload> workloads) throws Exception {
    long minNanos = options.seconds("warm-seconds").toNanos() * side.broker().processes().size();
    runUntilCompiled(side, workloads, minNanos, 2 * minNanos);
  }

  /** Continues a warm-up while the JIT compilers are busy, for at most the given time. */
  void finishWarmUp(ComparedServer side, List<Workload> workloads, Duration limit)
      throws Exception {
    runUntilCompiled(side, workloads, 0, limit.toNanos());
  }

  private void runUntilCompiled(
      ComparedServer side, List<Workload> workloads, long minNanos, long maxNanos)
      throws Exception {
    long startNanos = System.nanoTime();
    boolean compiling = true;
    for (int i = 0; System.nanoTime() - startNanos < (compiling ? maxNanos : minNanos); i++) {
      ResourceUsage usage =
          turn(side, workloads.get(i % workloads.size()), WARM_UP_TURN, () -> {}).sent().usage();
      compiling = usage.compilerNanos() > usage.serverNanos() * MAX_WARM_COMPILER_SHARE;
    }
  }

  /**
   * Marks the server as warmed up for this kind of load, so that {@link #warmUp} skips the
   * unmeasured rounds. The caller must warm the server up in another way.
   */
  void markWarm(ComparedServer side, Workload.Kind kind) {
    warmUps.add(new WarmUp(side.broker(), kind.name()));
  }

  /**
   * Like {@link #warmUp}, for sends at a fixed rate. Takes half of {@code --warm-seconds} if
   * another load has already warmed the server up.
   */
  void warmUpPaced(List<ComparedServer> sides, int bodyBytes, double rate) throws Exception {
    warmUpPaced(sides, bodyBytes, rate, options.seconds("warm-seconds"));
  }

  /**
   * Warms up for the given time. There are several turns, because the first read-back and a new
   * topic invalidate compiled code.
   */
  void warmUpPaced(List<ComparedServer> sides, int bodyBytes, double rate, Duration time)
      throws Exception {
    for (ComparedServer side : sides) {
      boolean warm = warmUps.stream().anyMatch(warmUp -> warmUp.broker().equals(side.broker()));
      Duration length = time.dividedBy(warm ? 2 : 1);
      if (warmUps.add(new WarmUp(side.broker(), "paced")) && length.isPositive()) {
        for (int turn = 0; turn < PACED_WARM_UP_TURNS; turn++) {
          var _ = pacedTurn(side, bodyBytes, rate, length.dividedBy(PACED_WARM_UP_TURNS));
        }
      }
      fillLog(side);
    }
  }

  private void fillLog(ComparedServer side) throws Exception {
    long missingBytes = side.steadyAfterBytes() - sentBytes.getOrDefault(side.broker(), 0L);
    if (missingBytes > 0) {
      long _ =
          fill(
              side,
              createUnreadTopic(side, FILLER_BODY_BYTES, TopicSpec.Goal.THROUGHPUT),
              missingBytes);
    }
  }

  /**
   * Measures the maximum send rate of the servers in alternating rounds. Returns one result per
   * server, summed over its rounds.
   */
  List<ThroughputResult> alternate(List<ComparedServer> sides, Workload workload) throws Exception {
    List<ThroughputResult> results =
        alternate(
            sides, options.number("turns"), side -> turn(side, workload), ThroughputResult::plus);
    for (int i = 0; i < sides.size(); i++) {
      topRates.put(new RateKey(sides.get(i), workload), results.get(i).sent().perSecond());
    }
    return results;
  }

  /**
   * Measures the latency of the servers at a fixed rate in alternating rounds. Returns one result
   * per server, summed over its rounds.
   */
  List<LatencyResult> alternatePaced(
      List<ComparedServer> sides, int bodyBytes, double rate, int turns) throws Exception {
    Duration length = options.seconds("latency-seconds");
    return alternate(
        sides, turns, side -> pacedTurn(side, bodyBytes, rate, length), LatencyResult::plus);
  }

  private static <R> List<R> alternate(
      List<ComparedServer> sides, int turns, Turn<R> turn, BinaryOperator<R> sum) throws Exception {
    List<R> results = new ArrayList<>();
    for (ComparedServer side : sides) {
      results.add(turn.run(side));
    }
    for (int round = 1; round < turns; round++) {
      for (int i = 0; i < sides.size(); i++) {
        results.set(i, sum.apply(results.get(i), turn.run(sides.get(i))));
      }
    }
    return results;
  }

  /**
   * Returns a server's maximum send rate in messages per second. The rate is measured only if this
   * run has not measured it yet.
   */
  double topRate(ComparedServer side, Workload workload) throws Exception {
    Double known = topRates.get(new RateKey(side, workload));
    if (known != null) {
      return known;
    }
    warmUp(List.of(side), List.of(workload));
    return alternate(List.of(side), workload).getFirst().sent().perSecond();
  }

  /**
   * Writes the dirty pages before and after a measurement, so that the bytes written include the
   * server's unsynced writes and exclude earlier ones.
   */
  private void flush() throws IOException {
    PageCache.flush(directory);
  }

  /** Measures one round at the maximum send rate, and the read of its messages. */
  ThroughputResult turn(ComparedServer side, Workload workload) throws Exception {
    return turn(side, workload, options.seconds("seconds"), this::flush);
  }

  /**
   * Sends and reads the workloads alternately for the given time, and returns one result for each.
   * The servers get no pause in which their JIT compilers could catch up. The topics are discarded
   * only at the end, so that their deletion competes with no measurement.
   */
  List<ThroughputResult> withoutPauses(
      ComparedServer side, List<Workload> workloads, Duration length) throws Exception {
    Map<Workload, ThroughputResult> results = new HashMap<>();
    List<TopicSpec> used = new ArrayList<>();
    UsageMeter meter = new UsageMeter(side.broker());
    long deadline = System.nanoTime() + length.toNanos();
    while (used.size() < workloads.size() || System.nanoTime() - deadline < 0) {
      Workload workload = workloads.get(used.size() % workloads.size());
      TopicSpec topic = createTopic(side, workload.bodyBytes(), workload.goal());
      used.add(topic);
      Measurement sent = sendAtOnce(side, workload, topic);
      Measurement read = read(side, new Backlog(topic, 1 + sent.messages()), _ -> {});
      results.merge(workload, new ThroughputResult(sent, read), ThroughputResult::plus);
    }
    for (TopicSpec topic : used) {
      side.broker().discard(topic);
    }
    meter.awaitQuiet();
    return workloads.stream().map(it -> Objects.requireNonNull(results.get(it))).toList();
  }

  /** Connects with one unmeasured send, and then measures a round of sends. */
  private Measurement sendAtOnce(ComparedServer side, Workload workload, TopicSpec topic)
      throws Exception {
    UsageMeter meter = new UsageMeter(side.broker());
    try (SendLoad load = workload.open(side.broker(), topic)) {
      long _ = load.run(NO_TIME_LIMIT, 1);
      ResourceUsage before = meter.now();
      long startNanos = System.nanoTime();
      long messages = load.run(options.seconds("seconds"), maxTurnMessages(topic));
      return new Measurement(messages, System.nanoTime() - startNanos, meter.now().since(before));
    }
  }

  private ThroughputResult turn(
      ComparedServer side, Workload workload, Duration length, ThrowingRunnable flush)
      throws Exception {
    TopicSpec topic = createTopic(side, workload.bodyBytes(), workload.goal());
    UsageMeter meter = new UsageMeter(side.broker());
    long acknowledged;
    Measurement sent;
    try (SendLoad load = workload.open(side.broker(), topic)) {
      // The first send connects and fetches the route.
      acknowledged = load.run(length, 1);
      flush.run();
      ResourceUsage before = meter.now();
      long startNanos = System.nanoTime();
      long messages = load.run(length, maxTurnMessages(topic));
      long nanos = System.nanoTime() - startNanos;
      meter.awaitQuiet();
      flush.run();
      sent = new Measurement(messages, nanos, meter.now().since(before));
      acknowledged += messages;
    }
    sentBytes.merge(side.broker(), acknowledged * topic.bodyBytes(), Long::sum);
    return new ThroughputResult(sent, readBack(side, topic, acknowledged));
  }

  /**
   * Returns the maximum number of messages in one round. The limit keeps retention from deleting
   * the messages before they are read back.
   */
  private long maxTurnMessages(TopicSpec topic) {
    return options.bytes("retention-mb") * 2 / 5 / topic.bodyBytes();
  }

  /** Measures the latency of one server at a fixed rate, and reads the messages back. */
  LatencyResult pacedTurn(ComparedServer side, int bodyBytes, double rate, Duration length)
      throws Exception {
    TopicSpec topic = createTopic(side, bodyBytes, TopicSpec.Goal.LATENCY);
    long messages = Math.clamp((long) (rate * length.toMillis() / 1e3), 1, maxTurnMessages(topic));
    long acknowledged;
    LatencyResult result;
    try (MessageSender sender = side.broker().sender(topic)) {
      acknowledged = leadIn(sender, rate);
      result = paced(side, sender, rate, messages, () -> false);
    }
    acknowledged += result.measurement().messages();
    sentBytes.merge(side.broker(), acknowledged * bodyBytes, Long::sum);
    var _ = readBack(side, topic, acknowledged);
    return result;
  }

  /**
   * Evicts a backlog from the page cache, and sends to another topic at a fixed rate from the
   * backlog's first received message to its last. Keeps the backlog.
   */
  ColdTurn coldTurn(ComparedServer side, Backlog backlog, double rate) throws Exception {
    PageCache.evict(side.broker());
    TopicSpec live = createTopic(side, backlog.topic().bodyBytes(), TopicSpec.Goal.LATENCY);
    List<LatencyResult> sends = new ArrayList<>();
    long acknowledged;
    Measurement read;
    try (MessageSender sender = side.broker().sender(live)) {
      acknowledged = leadIn(sender, rate);
      read =
          read(side, backlog, ended -> sends.add(paced(side, sender, rate, Long.MAX_VALUE, ended)));
    }
    var _ = readBack(side, live, acknowledged + sends.getFirst().measurement().messages());
    return new ColdTurn(sends.getFirst(), read);
  }

  /**
   * Sends unmeasured messages at the given rate for a short time, to prepare a sender for {@link
   * #paced}. Returns the number of acknowledged messages.
   */
  private long leadIn(MessageSender sender, double rate) throws Exception {
    sender.sendAndWait();
    // Otherwise the objects of earlier turns would be collected during the measurement.
    System.gc();
    flush();
    return 1
        + new OpenLoopLoad(sender)
            .run(rate, (long) (rate * LEAD_IN_SECONDS), () -> false)
            .getTotalCount();
  }

  /**
   * Sends at a fixed rate while {@code StallProbes} measures the machine's own disk and scheduling
   * delays; see {@link OpenLoopLoad#run}.
   */
  private LatencyResult paced(
      ComparedServer side,
      MessageSender sender,
      double rate,
      long maxMessages,
      BooleanSupplier finished)
      throws Exception {
    UsageMeter meter = new UsageMeter(side.broker());
    OpenLoopLoad load = new OpenLoopLoad(sender);
    ResourceUsage before = meter.now();
    try (StallProbes probes = new StallProbes(directory)) {
      long startNanos = System.nanoTime();
      Instant start = Instant.now();
      long messages = load.run(rate, maxMessages, finished).getTotalCount();
      long nanos = System.nanoTime() - startNanos;
      StallProbes.Stalls stalls = probes.stop();
      flush();
      ResourceUsage usage = meter.now().since(before).withoutWritten(stalls.writtenBytes());
      return new LatencyTimeline(start, startNanos, stalls)
          .result(load.sends(), new Measurement(messages, nanos, usage));
    }
  }

  TopicSpec createTopic(ComparedServer side, int bodyBytes, TopicSpec.Goal goal) throws Exception {
    TopicSpec topic = new TopicSpec("speed-" + topics++, bodyBytes, goal, side.synced());
    side.broker().createTopic(topic);
    return topic;
  }

  /** Creates a topic that no consumer will read. */
  TopicSpec createUnreadTopic(ComparedServer side, int bodyBytes, TopicSpec.Goal goal)
      throws Exception {
    TopicSpec topic = createTopic(side, bodyBytes, goal);
    if (side.broker() instanceof RemotingBroker remoting) {
      remoting.letExpire(topic);
    }
    return topic;
  }

  /**
   * Sends messages at the maximum rate until their bodies total {@code bytes}. Returns the number
   * of messages.
   */
  long fill(ComparedServer side, TopicSpec topic, long bytes) throws Exception {
    try (SendLoad load = new PipelinedLoad(side.broker().sender(topic), topic.bodyBytes())) {
      long messages = load.run(NO_TIME_LIMIT, Math.ceilDiv(bytes, topic.bodyBytes()));
      sentBytes.merge(side.broker(), messages * topic.bodyBytes(), Long::sum);
      new UsageMeter(side.broker()).awaitQuiet();
      return messages;
    }
  }

  /**
   * Reads a whole topic, checks that exactly the acknowledged messages were stored and received,
   * and discards the topic.
   */
  Measurement readBack(ComparedServer side, TopicSpec topic, long acknowledged) throws Exception {
    Measurement read = read(side, new Backlog(topic, acknowledged), _ -> {});
    side.broker().discard(topic);
    new UsageMeter(side.broker()).awaitQuiet();
    return read;
  }

  /**
   * Reads and recounts a topic.
   *
   * @param meanwhile runs after the first message, and receives a test of whether the read has
   *     ended
   */
  private Measurement read(
      ComparedServer side, Backlog backlog, ThrowingConsumer<BooleanSupplier> meanwhile)
      throws Exception {
    TopicSpec topic = backlog.topic();
    long acknowledged = backlog.messages();
    UsageMeter meter = new UsageMeter(side.broker());
    ReadBackVerifier readBack = new ReadBackVerifier(topic, acknowledged);
    ResourceUsage before = meter.now();
    ResourceUsage usage;
    try (AutoCloseable _ = side.broker().read(topic, readBack)) {
      readBack.awaitStart();
      meanwhile.accept(readBack::hasEnded);
      readBack.awaitEnd();
      usage = meter.now().since(before);
    }
    readBack.verify(side.name(), side.broker().storedMessages(topic));
    verifiedMessages += acknowledged;
    return new Measurement(acknowledged, readBack.nanos(), usage);
  }
}
