package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.ServerGroup;
import io.escrowmq.server.process.MemberSettings;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Measures the cost of replication: sends with the official client to three replicating servers and
 * to a single server. All servers share the CPUs of this machine, so CPU time per message predicts
 * the behaviour on three machines better than throughput does.
 */
record ClusterBenchmark(BenchmarkSetup setup, List<Integer> threads) {

  private static final int WARM_UP_ROUNDS = 30;

  /**
   * The number of unmeasured rounds before a measurement at a fixed rate. They give the machine
   * time to write out the disk I/O that the preceding maximum-rate load left queued.
   */
  private static final int SETTLING_ROUNDS = 2;

  private static final int PACED_ROUNDS = 4;

  ClusterBenchmark(BenchmarkSetup setup) {
    this(setup, Bench.threads(setup.options(), "64,1024"));
  }

  /**
   * The result of one measurement.
   *
   * @param micros the CPU time per message of each server in microseconds, highest first
   */
  private record ClusterResult(LoadResult sends, List<Double> micros) {}

  void run() throws Exception {
    List<ClusterResult> three =
        measure("three servers that replicate", MemberSettings.of(1), List.of());
    List<ClusterResult> one =
        measure(
            "one server",
            List.of(List.of("--escrowmq.storage.durability=durable")),
            fixedRates(three));
    setup.out().println();
    for (int i = 0; i < threads.size(); i++) {
      ClusterResult atMaxRate = three.get(2 * i);
      ClusterResult half = three.get(2 * i + 1);
      ClusterResult alone = one.get(2 * i + 1);
      setup.print(
          "%d threads: %.2f times the rate of one server; at half that rate, %.1f times the"
              + " CPU time on the busiest server and %.1f times the p99%n",
          threads.get(i),
          atMaxRate.sends().perSecond() / one.get(2 * i).sends().perSecond(),
          half.micros().getFirst() / alone.micros().getFirst(),
          half.sends().millis(99) / alone.sends().millis(99));
    }
  }

  private static List<Double> fixedRates(List<ClusterResult> results) {
    List<Double> fixedRates = new ArrayList<>();
    for (int i = 0; i < results.size(); i += 2) {
      fixedRates.add(results.get(i).sends().perSecond() / 2);
    }
    return fixedRates;
  }

  /**
   * Measures each thread count first at the maximum rate and then at a fixed rate, which is the
   * same for the cluster and the single server.
   *
   * @param fixedRates the fixed rates in messages per second, or an empty list for half of the
   *     maximum rate
   */
  private List<ClusterResult> measure(
      String name, List<List<String>> settings, List<Double> fixedRates) throws Exception {
    Path home = setup.folder("cluster");
    List<ServerProcess> servers =
        ServerGroup.start(BenchmarkSetup.serverJar(), home, ServerFlags.broker(), settings);
    try (BenchmarkServers.DeleteOnClose _ = new BenchmarkServers.DeleteOnClose(home)) {
      try {
        setup.print("%nofficial client 5.5.0 against %s%n", name);
        return measure(servers, fixedRates);
      } finally {
        servers.forEach(ServerProcess::close);
      }
    }
  }

  private List<ClusterResult> measure(List<ServerProcess> servers, List<Double> fixedRates)
      throws Exception {
    ServerProcess first = servers.getFirst();
    BenchmarkTarget target =
        new BenchmarkTarget("", first.nameServer(), first.grpc(), Optional.of(first.pid()), null);
    String topic = "bench-" + System.nanoTime();
    List<ClusterResult> results = new ArrayList<>();
    try (OfficialProducers producers = new OfficialProducers(target)) {
      long _ = producers.create(topic);
      ClientLoad load = new ClientLoad(setup.length());
      ClientLoad longer = new ClientLoad(setup.length().multipliedBy(PACED_ROUNDS));
      for (int round = 0; round < WARM_UP_ROUNDS; round++) {
        var _ = load.measure(threads.getFirst(), () -> producers.send(topic));
      }
      for (int i = 0; i < threads.size(); i++) {
        ClusterResult atMaxRate =
            measure(servers, load, threads.get(i), () -> producers.send(topic));
        double pace = fixedRates.isEmpty() ? atMaxRate.sends().perSecond() / 2 : fixedRates.get(i);
        results.add(atMaxRate);
        for (int round = 0; round < SETTLING_ROUNDS; round++) {
          var _ = load.paced(pace).measure(threads.get(i), () -> producers.send(topic));
        }
        results.add(
            measure(servers, longer.paced(pace), threads.get(i), () -> producers.send(topic)));
      }
    }
    return results;
  }

  private ClusterResult measure(
      List<ServerProcess> servers, ClientLoad load, int count, ClientLoad.Operation send)
      throws Exception {
    List<Duration> before = servers.stream().map(ServerProcess::cpuTime).toList();
    LoadResult sends = load.measure(count, send);
    List<Double> micros = new ArrayList<>();
    for (int i = 0; i < servers.size(); i++) {
      micros.add(sends.cpuMicrosPerOperation(servers.get(i).cpuTime().minus(before.get(i))));
    }
    micros.sort(Comparator.reverseOrder());
    String each =
        micros.stream()
            .map(it -> BenchmarkSetup.format(" %.0f", it))
            .collect(Collectors.joining(" +"));
    setup.print(
        "%4d threads%-10s %s   server CPU%s us/message%n",
        count, load.isPaced() ? ", paced" : "", sends, each);
    return new ClusterResult(sends, micros);
  }
}
