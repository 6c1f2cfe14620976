package io.escrowmq.benchmarks.speed;

import java.util.ArrayList;
import java.util.List;

/**
 * Runs {@code ./mq bench speed --what tail,curve}, which measures the latency at one rate and at a
 * series of rates. All compared servers get the same number of messages per second.
 */
record LatencyBenchmark(SpeedRun run) {

  void tail() throws Exception {
    double rate = run.topRate() / 4;
    var _ =
        run.compareLatencies(
            sides(), run.options().bodyBytes(), rate, run.options().number("turns"));
  }

  void curve() throws Exception {
    double topRate = run.topRate();
    int bodyBytes = run.options().bodyBytes();
    List<ComparedServer> sides = sides();
    run.runner().warmUpPaced(sides, bodyBytes, topRate / 4);
    LinePlot plot =
        new LinePlot(
            "Latency of synced sends of " + bodyBytes + " bytes, by load",
            "offered messages per second",
            "milliseconds from the due moment",
            false);
    for (int percent : run.options().loadPercents()) {
      double rate = topRate * percent / 100;
      List<LatencyResult> results = run.compareLatencies(sides, bodyBytes, rate, 1);
      for (int i = 0; i < sides.size(); i++) {
        plot.add(sides.get(i).name(), rate, results.get(i));
      }
    }
    run.save(plot, "latency-by-load.png");
  }

  private List<ComparedServer> sides() throws Exception {
    List<ComparedServer> sides = new ArrayList<>(List.of(run.sides().escrowMq()));
    run.sides().kafka(true).ifPresent(sides::add);
    run.sides().baseline().ifPresent(sides::add);
    return sides;
  }
}
