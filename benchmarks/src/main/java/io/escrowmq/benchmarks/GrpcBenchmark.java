package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.ProcessMemory;
import io.escrowmq.benchmarks.harness.RocketMqProcess;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the memory cost of many connected gRPC clients and the end-to-end latency while they are
 * connected, compared with the proxy of Apache RocketMQ. Both servers stay up and are measured in
 * alternating rounds; the server that is not being measured is suspended.
 */
record GrpcBenchmark(BenchmarkSetup setup, int rounds, int rate, int clients, boolean encrypted) {

  private static final int WARM_UP_ROUNDS = 2;

  /**
   * The number of clients that connect before memory is sampled. The first clients trigger the
   * server's one-time allocations.
   */
  private static final int FIRST_CLIENTS = 100;

  /**
   * The allowance in the server's connection limit for connections other than those of the idle
   * consumers: the producer and consumer of the latency load, and the connection for single
   * requests.
   */
  private static final int OTHER_CONNECTIONS = 100;

  /**
   * The unmeasured time between resuming a server and the start of its round, in which the server
   * catches up on overdue work.
   */
  private static final Duration RAMP_UP = Duration.ofSeconds(2);

  GrpcBenchmark(BenchmarkSetup setup) {
    this(
        setup,
        setup.number("turns", 5),
        setup.number("rate", 1000),
        setup.number("clients", 2000),
        setup.option("tls", "yes").equals("yes"));
  }

  void run() throws Exception {
    // Set before the first client class is loaded; otherwise the client writes its log to the
    // user's home directory.
    System.setProperty("rocketmq.log.root", setup.directory().resolve("client-logs").toString());
    int connections = FIRST_CLIENTS + clients + OTHER_CONNECTIONS;
    BenchmarkServers benchmarkServers =
        new BenchmarkServers(
            setup,
            RocketMqProcess.Kind.BROKER_WITH_PROXY,
            ServerFlags.brokerWithWholeHeap(),
            List.of("--escrowmq.grpc.max-connections-per-address=" + connections));
    benchmarkServers.compare(targets -> {
      setup.print(
          "%n%,d connected consumers without messages, %s%n",
          clients, encrypted ? "encrypted" : "in plain text");
      List<Series> all = new ArrayList<>();
      for (BenchmarkTarget target : targets) {
        all.add(new Series(target));
        all.getLast().pause();
      }
      measure(all);
    });
  }

  private void measure(List<Series> all) throws Exception {
    setup.print(
        "%nmeanwhile %,d messages of 1 KiB per second from a producer to a push consumer,"
            + " %d rounds of %d s%n",
        rate, rounds, setup.length().toSeconds());
    try {
      for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
        for (Series series : all) {
          series.runRound(round >= 0);
        }
      }
    } finally {
      all.forEach(series -> series.target.resume());
    }
    all.forEach(setup.out()::println);
    if (all.size() > 1) {
      for (double percentile : new double[] {50, 99}) {
        setup.print(
            "ratio %.2f: p%.0f of %s to that of %s%n",
            all.getFirst().arrived.medianRatio(all.getLast().arrived, percentile),
            percentile,
            all.getFirst().target.name(),
            all.getLast().target.name());
      }
    }
  }

  /** Runs the measurement rounds of one server, and accumulates their results. */
  private final class Series {

    private final BenchmarkTarget target;
    private final IdleGrpcConsumers idle;
    private final GrpcLatencyLoad load;
    private final RoundResults arrived = new RoundResults();
    private final List<String> each = new ArrayList<>();
    private Duration cpu = Duration.ZERO;

    Series(BenchmarkTarget target) throws Exception {
      this.target = target;
      this.idle = new IdleGrpcConsumers(target, encrypted);
      if (clients > 0) {
        connect();
      }
      this.load = new GrpcLatencyLoad(target, encrypted, rate);
    }

    private void connect() throws Exception {
      long pid = target.pid().orElseThrow();
      idle.connect(FIRST_CLIENTS);
      ProcessMemory before = ProcessMemory.of(pid);
      idle.connect(clients);
      ProcessMemory after = ProcessMemory.of(pid);
      setup.print(
          "%-28s %.1f KiB on the heap and %.1f KiB off-heap per client%n",
          target.name(),
          (after.heapBytes() - before.heapBytes()) / 1024 / clients,
          (after.privateBytes() - before.privateBytes()) / 1024 / clients);
    }

    void pause() {
      idle.pause();
      target.pause();
    }

    private void resume() {
      target.resume();
      idle.resume();
    }

    void runRound(boolean isMeasured) throws Exception {
      resume();
      LoadResult _ = load.send(RAMP_UP);
      Duration before = target.cpu();
      LoadResult measured = load.send(setup.length());
      if (isMeasured) {
        cpu = cpu.plus(target.cpu()).minus(before);
        arrived.add(measured);
      }
      each.add(
          BenchmarkSetup.format(
              "%s%.2f/%.1f",
              isMeasured ? "" : "warm-up ", measured.millis(50), measured.millis(99)));
      idle.check();
      pause();
    }

    @Override
    public String toString() {
      LoadResult sum = arrived.sum();
      return BenchmarkSetup.format(
          "%-28s p50 %.2f  p99 %.2f  max %.1f ms   server CPU %.0f us/message%n  p50/p99"
              + " per round: %s",
          target.name(),
          sum.millis(50),
          sum.millis(99),
          sum.millis(100),
          sum.cpuMicrosPerOperation(cpu),
          String.join(" ", each));
    }
  }
}
