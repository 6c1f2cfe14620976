package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.speed.ClientProcess.Role;
import io.escrowmq.benchmarks.speed.MeasurementRunner.Backlog;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs {@code ./mq bench speed --what fresh}: the latency during a cold read, with a new server, a
 * new sender process and a new reader process in every turn. Nothing is warmed up, and no pause of
 * the sender is subtracted.
 */
final class FreshProcessBenchmark {

  private static final Map<String, String> DEFAULTS =
      Map.of("turns", "10", "latency-seconds", "20", "cold-mb", "5000");

  /** The time for which the sender runs alone. */
  private static final Duration READER_DELAY = Duration.ofSeconds(5);

  private final SpeedRun run;
  private final SpeedOptions options;
  private final FixedRateReport senderStart;
  private final FixedRateReport coldRead;

  FreshProcessBenchmark(SpeedRun run) {
    this.run = run;
    this.options = run.options().withDefaults(DEFAULTS);
    this.senderStart = new FixedRateReport(run.setup().out());
    this.coldRead = new FixedRateReport(run.setup().out());
  }

  void compare() throws Exception {
    run.sides().stopAllExcept(List.of());
    for (int turn = 0; turn < options.number("turns"); turn++) {
      turn(run.sides().unconfigured());
      Optional<ComparedServer> kafka =
          turn % options.number("kafka-every") == 0 ? run.sides().kafka(true) : Optional.empty();
      if (kafka.isPresent()) {
        turn(kafka.get());
      }
    }
    String load = format("%,d/s of %d B", options.number("rate"), options.bodyBytes());
    senderStart.printSummary(
        format("the first %d s of a new sender, %s", READER_DELAY.toSeconds(), load));
    coldRead.printSummary(
        format("from the start of a new reader of %,d MB, %s", options.number("cold-mb"), load));
  }

  private void turn(ComparedServer side) throws Exception {
    MeasurementRunner runner = run.runner();
    TopicSpec old = runner.createTopic(side, options.bodyBytes(), TopicSpec.Goal.THROUGHPUT);
    Backlog backlog = new Backlog(old, runner.fill(side, old, options.bytes("cold-mb")));
    TopicSpec live = runner.createTopic(side, options.bodyBytes(), TopicSpec.Goal.LATENCY);
    Thread.sleep(options.seconds("idle-seconds"));
    PageCache.flush(run.setup().directory());
    PageCache.evict(side.broker());
    var _ = runner.readBack(side, live, measure(side, backlog, live));
    run.sides().stop(side);
  }

  /** Returns the number of acknowledged messages. */
  private long measure(ComparedServer side, Backlog backlog, TopicSpec live) throws Exception {
    MeasuredBroker broker = side.broker();
    int early = Math.toIntExact(options.number("rate") * READER_DELAY.toSeconds());
    long all = early + (long) options.number("rate") * options.number("latency-seconds");
    try (ClientProcess sender = new ClientProcess(Role.SENDER, broker, live, all, options);
        Phase alone = new Phase(broker)) {
      Thread.sleep(READER_DELAY);
      PhaseResult first = alone.end();
      try (Phase reading = new Phase(broker);
          ClientProcess reader =
              new ClientProcess(
                  Role.READER, broker, backlog.topic(), backlog.messages(), options)) {
        List<Interval> sends = sender.finish().intervals();
        PhaseResult second = reading.end();
        ClientProcess.Result read = reader.finish();
        if (sends.size() < all || read.messages() == 0) {
          throw new IllegalStateException(
              format(
                  "%s took %,d of %,d sends and delivered %,d messages in time; lower --rate or raise --latency-seconds",
                  side.name(), sends.size(), all, read.messages()));
        }
        double readPerSecond = read.messages() * 1e9 / read.intervals().getFirst().nanos();
        double coldShare =
            reading.usage().deviceReadBytes() / (double) (read.messages() * options.bodyBytes());
        sends = sends.stream().sorted(Comparator.comparingLong(Interval::startNanos)).toList();
        senderStart.add(side.name(), first.with(sends.subList(0, early)), Double.NaN, Double.NaN);
        coldRead.add(
            side.name(), second.with(sends.subList(early, sends.size())), readPerSecond, coldShare);
        FixedRateBenchmark.requireCold(side, coldShare);
        return 1 + all;
      }
    }
  }

  private record PhaseResult(LatencyTimeline timeline, long nanos, ResourceUsage usage) {
    LatencyResult with(List<Interval> sends) {
      return timeline.result(sends, new Measurement(sends.size(), nanos, usage));
    }
  }

  /** Observes the machine and the broker during a part of a turn. */
  private final class Phase implements AutoCloseable {
    private final long startNanos = System.nanoTime();
    private final Instant start = Instant.now();
    private final UsageMeter meter;
    private final ResourceUsage before;
    private final StallProbes probes;

    Phase(MeasuredBroker broker) throws IOException {
      this.meter = new UsageMeter(broker);
      this.before = meter.now();
      this.probes = new StallProbes(run.setup().directory());
    }

    ResourceUsage usage() throws IOException {
      return meter.now().since(before);
    }

    PhaseResult end() throws Exception {
      StallProbes.Stalls stalls = probes.stop();
      // The garbage collections of this JVM do not pause the sender.
      StallProbes.Stalls machine = new StallProbes.Stalls(stalls.disk(), stalls.sleep(), List.of());
      return new PhaseResult(
          new LatencyTimeline(start, startNanos, machine),
          System.nanoTime() - startNanos,
          usage().withoutWritten(stalls.writtenBytes()));
    }

    @Override
    public void close() throws IOException {
      probes.close();
    }
  }
}
