package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.speed.MeasurementRunner.Backlog;
import io.escrowmq.benchmarks.speed.MeasurementRunner.ColdTurn;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs {@code ./mq bench speed --what empty,cold}, which measures the latency at {@code --rate}
 * with the default settings, in alternating turns.
 */
final class FixedRateBenchmark {

  private static final Map<String, String> DEFAULTS =
      Map.of("turns", "5", "latency-seconds", "10", "cold-mb", "5000", "warm-seconds", "30");

  /** The share of a backlog that must come from the device. */
  private static final double MIN_COLD_SHARE = 0.9;

  private final SpeedRun run;
  private final MeasurementRunner runner;
  private final SpeedOptions options;
  private final int bodyBytes;
  private final int rate;

  FixedRateBenchmark(SpeedRun run) {
    this.run = run;
    this.runner = run.runner();
    this.options = run.options().withDefaults(DEFAULTS);
    this.bodyBytes = options.bodyBytes();
    this.rate = options.number("rate");
  }

  void emptyStore() throws Exception {
    List<ComparedServer> sides = sides();
    runner.warmUpPaced(sides, bodyBytes, rate, options.seconds("warm-seconds"));
    Duration length = options.seconds("latency-seconds");
    FixedRateReport report = new FixedRateReport(run.setup().out());
    for (int turn = 0; turn < options.number("turns"); turn++) {
      for (ComparedServer side : sides) {
        report.add(
            side.name(), runner.pacedTurn(side, bodyBytes, rate, length), Double.NaN, Double.NaN);
      }
    }
    report.printSummary(format("empty store, %,d/s of %d B", rate, bodyBytes));
  }

  void coldRead() throws Exception {
    List<ComparedServer> sides = sides();
    List<Backlog> backlogs = new ArrayList<>();
    for (ComparedServer side : sides) {
      TopicSpec topic = runner.createTopic(side, bodyBytes, TopicSpec.Goal.THROUGHPUT);
      backlogs.add(new Backlog(topic, runner.fill(side, topic, options.bytes("cold-mb"))));
    }
    runner.warmUpPaced(sides, bodyBytes, rate, options.seconds("warm-seconds"));
    FixedRateReport report = new FixedRateReport(run.setup().out());
    for (int turn = 0; turn < options.number("turns"); turn++) {
      for (int i = 0; i < sides.size(); i++) {
        coldTurn(sides.get(i), backlogs.get(i), report);
      }
    }
    report.printSummary(
        format("cold read of %,d MB, %,d/s of %d B", options.number("cold-mb"), rate, bodyBytes));
  }

  private void coldTurn(ComparedServer side, Backlog backlog, FixedRateReport report)
      throws Exception {
    ColdTurn turn = runner.coldTurn(side, backlog, rate);
    double coldShare = turn.read().usage().deviceReadBytes() / (double) backlog.bytes();
    report.add(side.name(), turn.sends(), turn.read().perSecond(), coldShare);
    requireCold(side, coldShare);
  }

  static void requireCold(ComparedServer side, double coldShare) {
    if (coldShare < MIN_COLD_SHARE) {
      throw new IllegalStateException(
          format(
              "%s read only %.0f %% of the backlog from the device; choose a --dir on a block device,"
                  + " and raise --cold-mb or run with CAP_SYS_NICE, which allows evicting mapped pages",
              side.name(), 100 * coldShare));
    }
  }

  private List<ComparedServer> sides() throws Exception {
    List<ComparedServer> sides = new ArrayList<>(List.of(run.sides().unconfigured()));
    run.sides().kafka(true).ifPresent(sides::add);
    run.sides().stopAllExcept(sides);
    return sides;
  }
}
