package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.transfer.TransferCostMeter.Cost;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.HdrHistogram.Histogram;

/** Measures one workload on all sides in alternating rounds, and prints the results. */
final class TransferRounds {

  private static final List<String> BASELINES =
      List.of("kafka", "kafka-batch", "kafka-jpa", "local");

  private final List<RunningSide> sides;
  private final TransferCostMeter meter;
  private final ClientLoad load;
  private final int threads;
  private final int debitedAccounts;
  private final Map<String, RoundResults> results = new HashMap<>();
  private final Map<String, Map<Cost, Long>> costs = new HashMap<>();

  TransferRounds(
      List<RunningSide> sides,
      TransferCostMeter meter,
      ClientLoad load,
      int threads,
      int debitedAccounts) {
    this.sides = sides;
    this.meter = meter;
    this.load = load;
    this.threads = threads;
    this.debitedAccounts = debitedAccounts;
  }

  /** Runs the rounds. A round ends when its last transfer is credited. */
  void run(int rounds) throws Exception {
    for (int round = 0; round < rounds; round++) {
      for (RunningSide side : sides) {
        Map<Cost, Long> used = costs.computeIfAbsent(side.name(), _ -> new EnumMap<>(Cost.class));
        meter.read(side).forEach((cost, total) -> used.merge(cost, -total, Long::sum));
        long start = System.nanoTime();
        long debits = side.transfer(load, threads, debitedAccounts);
        Histogram latency = side.ledger().awaitCredits();
        results
            .computeIfAbsent(side.name(), _ -> new RoundResults())
            .add(new LoadResult(debits, 0, System.nanoTime() - start, latency));
        meter.read(side).forEach((cost, total) -> used.merge(cost, total, Long::sum));
        meter.awaitIdle(side);
      }
    }
  }

  /** Prints the results, with the ratios of the rates or, for a paced load, of the medians. */
  void print(BenchmarkSetup setup, String title) {
    List<String> baselines = BASELINES.stream().filter(results::containsKey).toList();
    setup.print("%n%s%n%29s %8s %8s", title, "transfers/s", "p50 ms", "p99 ms");
    baselines.forEach(name -> setup.print(" %14s", "to " + name));
    for (RunningSide side : sides) {
      LoadResult sum = resultsOf(side.name()).sum();
      setup.print(
          "%n  %-17s %,9.0f %8.2f %8.2f",
          side.name(), sum.perSecond(), sum.millis(50), sum.millis(99));
      baselines.forEach(name -> setup.print(" %14.2f", medianRatio(side.name(), name)));
    }
    setup.print("%n");
    printVariants(setup, TransferSides.JDBC_SUFFIX, "the store in the database to the commitlog");
    printVariants(setup, TransferSides.KEYED_SUFFIX, "an ordering key to none");
    printCosts(setup);
  }

  private void printVariants(BenchmarkSetup setup, String suffix, String comparison) {
    for (RunningSide side : sides) {
      if (results.containsKey(side.name() + suffix)) {
        setup.print(
            "  ratio %.2f: %s with %s%n",
            medianRatio(side.name() + suffix, side.name()), side.name(), comparison);
      }
    }
  }

  private void printCosts(BenchmarkSetup setup) {
    setup.print("%-19s", "each transfer");
    for (Cost cost : Cost.values()) {
      setup.print("  %s", cost.heading);
    }
    for (RunningSide side : sides) {
      double transfers = (double) resultsOf(side.name()).sum().operations();
      setup.print("%n  %-17s", side.name());
      Objects.requireNonNull(costs.get(side.name()))
          .forEach((cost, used) ->
              setup.print(
                  "  %" + cost.heading.length() + "s",
                  BenchmarkSetup.format(cost.format, used / transfers)));
    }
    setup.print("%n");
  }

  private double medianRatio(String side, String baseline) {
    return load.isPaced()
        ? resultsOf(side).medianRatio(resultsOf(baseline), 50)
        : resultsOf(side).medianRatio(resultsOf(baseline));
  }

  private RoundResults resultsOf(String side) {
    return Objects.requireNonNull(results.get(side));
  }
}
