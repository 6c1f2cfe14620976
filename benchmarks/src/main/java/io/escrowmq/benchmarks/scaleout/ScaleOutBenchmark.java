package io.escrowmq.benchmarks.scaleout;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.StorageLoad;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures how the rate and the stored bytes of a cluster change with its number of machines. One
 * machine cannot add processors, so each server or database gets an equal link budget, which is the
 * bottleneck.
 */
public final class ScaleOutBenchmark {

  public static final String USAGE =
      """
      options of scale-out:
        --what A,B           rate (default): messages per second and stored bytes of each topology;
                             move: the p99 of the other shards before and during a throttled move, on six servers
        --sides A,B          compared with three servers: six (default), nine, and the controls two-clusters and five-copies;
                             compared with one PostgreSQL: two-databases
        --turns N            runs of each topology, each on new servers (default 3)
        --seconds N          length of a measurement (default 20)
        --link-mbit N        each server's or database's budget in Mbit/s (default 4); lower it if processor use voids the runs
        --body-bytes N       default 32768
        --messages N         messages before the measurement, after which the stored bytes are counted (default 1200; with move 2400)
        --set 'K=V K=V'      further settings of the servers
        Exit status: 0 the targets are met; 1 a target is missed, or a message is lost; 3 void, or not run.
      """;

  /** A measurement on clusters that are filled and have their budgets. */
  @FunctionalInterface
  private interface Measurement<T> {
    T take(KeyedLoad load, LinkBudgets links) throws Exception;
  }

  private final BenchmarkSetup setup;
  private final ScaleOutOptions options;

  /**
   * Reads the options.
   *
   * @throws IllegalArgumentException if an option is wrong
   */
  public ScaleOutBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.options = ScaleOutOptions.parse(setup.options());
  }

  /** Whether this process is the copy of the benchmark that runs in the rig's namespace. */
  public static boolean isRelaunched() {
    return NetworkNamespace.isRelaunched();
  }

  /**
   * Runs the benchmark, and returns its exit status.
   *
   * @param mainClass the class that calls this method again in the rig's network namespace
   */
  public int run(Class<?> mainClass) throws Exception {
    if (isRelaunched()) {
      return measure(NetworkNamespace.open()).exitStatus();
    }
    List<String> launcher;
    try {
      launcher = NetworkNamespace.launcher();
    } catch (IOException e) {
      setup.print(
          "scale-out did not run, because it cannot limit the traffic in a network namespace of its"
              + " own: %s%nIt needs Linux with htb, the programs unshare, ip and tc on the PATH, and"
              + " either root or user namespaces.%n",
          String.valueOf(e.getMessage()));
      return TargetOutcome.VOID.exitStatus();
    }
    List<String> arguments = new ArrayList<>(List.of("scale-out"));
    setup.options().forEach((name, value) -> arguments.addAll(List.of("--" + name, value)));
    return NetworkNamespace.relaunch(launcher, mainClass.getName(), arguments);
  }

  private TargetOutcome measure(NetworkNamespace namespace) throws Exception {
    setup.print(
        "%d shards, keyed transactional messages of %,d bytes, %d Mbit/s for each machine; servers"
            + " and clients run without the optimizing compiler%n",
        ClusterTopology.SHARDS,
        options.bodyBytes(),
        options.linkBytesPerSecond() * Byte.SIZE / 1_000_000);
    TargetOutcome outcome = options.sides().isEmpty() ? TargetOutcome.MET : compareSides(namespace);
    return options.move() ? outcome.worse(measureMoves(namespace)) : outcome;
  }

  private TargetOutcome compareSides(NetworkNamespace namespace) throws Exception {
    List<TopologySummary> summaries =
        options.sides().stream()
            .map(topology -> new TopologySummary(topology, new ArrayList<>()))
            .toList();
    for (int turn = 1; turn <= options.turns(); turn++) {
      for (TopologySummary summary : summaries) {
        Path home = begin(turn, summary.topology().name());
        try (ClusterProcesses processes = summary.topology().newProcesses()) {
          processes.start(home, KeyedLoad.TOPIC);
          ThroughputResult result =
              withinBudgets(
                  namespace,
                  processes,
                  (load, links) -> new ThroughputRun(processes, load, links, options).measure());
          setup.print("%s%n", result.format());
          summary.runs().add(result);
        }
        Path _ = StorageLoad.deleteDirectory(home);
      }
    }
    setup.print("%nmedians of the valid runs; bytes are those of the fullest machine%n");
    TargetOutcome outcome = TargetOutcome.MET;
    TopologySummary baseline = summaries.getFirst();
    for (TopologySummary summary : summaries) {
      if (summary.topology().target() == ClusterTopology.Target.BASELINE) {
        baseline = summary;
      }
      setup.print("%s%n", summary.format(baseline));
      outcome = outcome.worse(summary.outcome(baseline));
    }
    return outcome;
  }

  private TargetOutcome measureMoves(NetworkNamespace namespace) throws Exception {
    List<MoveResult> runs = new ArrayList<>();
    for (int turn = 1; turn <= options.turns(); turn++) {
      Path home = begin(turn, "move");
      try (RaftProcesses processes = MoveRun.topology(options).newProcesses()) {
        processes.start(home, KeyedLoad.TOPIC);
        runs.add(
            withinBudgets(
                namespace,
                processes,
                (load, _) -> new MoveRun(processes, load, options).measure()));
        setup.print("%s%n", runs.getLast().format());
      }
      Path _ = StorageLoad.deleteDirectory(home);
    }
    setup.print("%n%s%n", MoveResult.summary(runs));
    return MoveResult.outcome(runs);
  }

  /** Announces a run, and returns its directory, which a failed run leaves for inspection. */
  private Path begin(int turn, String name) {
    Path home = setup.folder("scale-out-" + name);
    setup.print("%nturn %d, %s, in %s%n", turn, name, home);
    return home;
  }

  /** Fills the clusters, which also warms them up, measures them, and checks every message. */
  private <T> T withinBudgets(
      NetworkNamespace namespace, ClusterProcesses processes, Measurement<T> measurement)
      throws Exception {
    List<String> nameServers = processes.clusters().stream().map(RigCluster::nameServers).toList();
    try (KeyedLoad load = new KeyedLoad(nameServers, options.bodyBytes())) {
      load.connect();
      load.fill(options.messages() / ClusterTopology.SHARDS);
      long _ = load.verify();
      processes.awaitHealthy();
      LinkBudgets links =
          new LinkBudgets(namespace, processes.machines(), options.linkBytesPerSecond());
      links.apply();
      T result = measurement.take(load, links);
      links.lift();
      setup.print("all %,d acknowledged messages arrived unchanged and in order%n", load.verify());
      return result;
    }
  }
}
