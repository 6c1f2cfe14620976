package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.HdrHistogram.Histogram;

/** Measures one workload on all sides in alternating rounds, and prints the results. */
final class TransferRounds {

  private static final List<String> BASELINES = List.of("kafka", "kafka-batch", "local");
  private static final long IDLE_CHECK_NANOS = 100_000_000;
  private static final int MAX_IDLE_CHECKS = 50;

  private final List<RunningSide> sides;
  private final ProcessHandle database;
  private final ClientLoad load;
  private final int threads;
  private final int debitedAccounts;
  private final Map<String, RoundResults> results = new HashMap<>();
  private final Map<String, CpuNanos> cpu = new HashMap<>();

  private record CpuNanos(long application, long database, long broker, long compiler) {
    CpuNanos plus(CpuNanos other) {
      return new CpuNanos(
          application + other.application,
          database + other.database,
          broker + other.broker,
          compiler + other.compiler);
    }

    CpuNanos minus(CpuNanos other) {
      return plus(
          new CpuNanos(-other.application, -other.database, -other.broker, -other.compiler));
    }
  }

  TransferRounds(
      List<RunningSide> sides,
      ProcessHandle database,
      ClientLoad load,
      int threads,
      int debitedAccounts) {
    this.sides = sides;
    this.database = database;
    this.load = load;
    this.threads = threads;
    this.debitedAccounts = debitedAccounts;
  }

  /** Runs the rounds. A round ends when its last transfer is credited. */
  void run(int rounds) throws Exception {
    for (int round = 0; round < rounds; round++) {
      for (RunningSide side : sides) {
        CpuNanos before = cpuNanos(side);
        long start = System.nanoTime();
        LoadResult debits =
            load.measure(
                threads,
                () -> {
                  side.service().pay(side.ledger().nextTransfer(debitedAccounts));
                  return 1;
                });
        Histogram latency = side.ledger().awaitCredits();
        results
            .computeIfAbsent(side.name(), _ -> new RoundResults())
            .add(new LoadResult(debits.operations(), 0, System.nanoTime() - start, latency));
        cpu.merge(side.name(), cpuNanos(side).minus(before), CpuNanos::plus);
        awaitIdle(side);
      }
    }
  }

  /** Lets the JIT compilers finish, which get little processor time beside the load. */
  private void awaitIdle(RunningSide side) throws IOException {
    for (int check = 0; check < MAX_IDLE_CHECKS; check++) {
      CpuNanos before = cpuNanos(side);
      ClientLoad.awaitDue(System.nanoTime() + IDLE_CHECK_NANOS);
      CpuNanos used = cpuNanos(side).minus(before);
      if (used.application() + used.broker() < IDLE_CHECK_NANOS * 0.8) {
        return;
      }
    }
  }

  private CpuNanos cpuNanos(RunningSide side) throws IOException {
    return new CpuNanos(
        BenchmarkProcesses.ownCpuTime().toNanos(),
        BenchmarkProcesses.cpuNanosWithChildren(database),
        side.broker() == null ? 0 : BenchmarkProcesses.cpuNanos(side.broker()),
        side.broker() == null ? 0 : BenchmarkProcesses.compilerNanos(side.broker()));
  }

  /** Prints the results, with the ratios of the rates or, for a paced load, of the medians. */
  void print(BenchmarkSetup setup, String title) {
    List<String> baselines = BASELINES.stream().filter(results::containsKey).toList();
    setup.print(
        "%n%s%n%26s %8s %8s  %-35s",
        title, "transfers/s", "p50 ms", "p99 ms", "CPU us: app, db, broker, its JIT");
    baselines.forEach(name -> setup.print(" %14s", "to " + name));
    for (RunningSide side : sides) {
      LoadResult sum = sum(side.name());
      CpuNanos used = Objects.requireNonNull(cpu.get(side.name()));
      double divisor = sum.operations() * 1e3;
      setup.print(
          "%n  %-14s %,9.0f %8.2f %8.2f  %11.0f %5.0f %5.0f %8.0f   ",
          side.name(),
          sum.perSecond(),
          sum.millis(50),
          sum.millis(99),
          used.application() / divisor,
          used.database() / divisor,
          used.broker() / divisor,
          used.compiler() / divisor);
      baselines.forEach(name -> setup.print(" %14.2f", figure(sum) / figure(sum(name))));
    }
    setup.print("%n");
    for (RunningSide side : sides) {
      String onDatabase = side.name() + TransferSides.JDBC_SUFFIX;
      if (results.containsKey(onDatabase)) {
        setup.print(
            "  ratio %.2f: %s with the store in the database to the commitlog%n",
            figure(sum(onDatabase)) / figure(sum(side.name())), side.name());
      }
      RoundResults repairs = results.get(side.name() + TransferSides.REPAIRS_SUFFIX);
      if (repairs != null) {
        RoundResults plain = Objects.requireNonNull(results.get(side.name()));
        setup.print(
            "  ratio %.3f, median round %.3f: %s with both repairs to none%n",
            figure(repairs.sum()) / figure(plain.sum()),
            load.isPaced() ? repairs.medianRatio(plain, 50) : repairs.medianRatio(plain),
            side.name());
      }
    }
  }

  private LoadResult sum(String side) {
    return Objects.requireNonNull(results.get(side)).sum();
  }

  private double figure(LoadResult result) {
    return load.isPaced() ? result.millis(50) : result.perSecond();
  }
}
