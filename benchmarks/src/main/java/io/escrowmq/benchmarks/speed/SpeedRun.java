package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import java.io.IOException;
import java.util.List;

/**
 * The options, servers and helper methods that all measurements of one {@code ./mq bench speed} run
 * share.
 */
record SpeedRun(
    BenchmarkSetup setup,
    SpeedOptions options,
    BenchmarkServerPool sides,
    MeasurementRunner runner) {

  /**
   * Returns EscrowMQ's maximum send rate in messages per second: the value of {@code --top-rate},
   * or else the rate measured with the body size of {@code --size}.
   */
  double topRate() throws Exception {
    int given = options.number("top-rate");
    return given > 0
        ? given
        : runner.topRate(sides.escrowMq(), Workload.pipelined(options.bodyBytes()));
  }

  /**
   * Warms the servers up, measures their maximum send rates in alternating rounds, and prints the
   * results.
   */
  List<ThroughputResult> compareRates(List<ComparedServer> compared, Workload workload)
      throws Exception {
    runner.warmUp(compared, List.of(workload));
    List<ThroughputResult> results = runner.alternate(compared, workload);
    print(ResultTable.ofSending(workload, compared, results));
    return results;
  }

  /**
   * Warms the servers up, measures their latencies at one fixed rate in alternating rounds, and
   * prints the results.
   *
   * @param rate messages per second
   */
  List<LatencyResult> compareLatencies(
      List<ComparedServer> compared, int bodyBytes, double rate, int turns) throws Exception {
    runner.warmUpPaced(compared, bodyBytes, rate);
    List<LatencyResult> results = runner.alternatePaced(compared, bodyBytes, rate, turns);
    String title = BenchmarkSetup.format("latency in ms at %,.0f/s, %d B", rate, bodyBytes);
    print(ResultTable.ofLatencies(title, compared, results));
    return results;
  }

  void print(String format, Object... arguments) {
    setup.print(format, arguments);
  }

  void print(ResultTable table) {
    setup.print("%n%s", table);
  }

  void save(LinePlot plot, String fileName) throws IOException {
    setup.print(
        "%nplot: %s%n",
        plot.save(options.path("plots").orElse(setup.directory().resolve("plots")), fileName));
  }
}
