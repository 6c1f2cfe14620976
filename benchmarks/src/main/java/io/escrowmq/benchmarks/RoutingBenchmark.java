package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.ProtocolBenchmark.Series;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Measures the cost of routing in alternating rounds: of HTTP sends that pass through another
 * server, and of direct sends compared with another build.
 */
record RoutingBenchmark(BenchmarkSetup setup) {

  private static final int WARM_UP_ROUNDS = 10;
  private static final int QUEUES = 8;
  private static final double RELAYED_TARGET = 0.6;
  private static final double DIRECT_TARGET = 0.95;
  private static final String TOPIC = "bench";

  /** The cluster has one shard, so the second server relays every request. */
  void runHttp() throws Exception {
    Path home = setup.folder("http-cluster");
    try (BenchmarkServers.DeleteOnClose _ = new BenchmarkServers.DeleteOnClose(home);
        DevPostgres postgres = DevPostgres.start();
        ServerProcess owner = start(home.resolve("owner"), postgres);
        ServerProcess other = start(home.resolve("other"), postgres)) {
      compareHttp(List.of(owner, other));
    }
  }

  private static ServerProcess start(Path data, DevPostgres postgres) throws Exception {
    return BenchmarkSetup.server(
        data,
        ServerFlags.broker(),
        List.of(
            "--escrowmq.storage.type=jdbc",
            "--escrowmq.storage.jdbc.url=" + postgres.url("mq"),
            "--escrowmq.cluster.shards=1"));
  }

  private void compareHttp(List<ServerProcess> servers) throws Exception {
    Supplier<Duration> cpu =
        () -> servers.stream().map(ServerProcess::cpuTime).reduce(Duration.ZERO, Duration::plus);
    int otherPort = ProtocolBenchmark.port(servers.get(1).endpoint("httpMessages"));
    int ownerPort = ProtocolBenchmark.port(servers.getFirst().endpoint("httpMessages-0"));
    try (Series relayed = new Series("other server", cpu);
        Series direct = new Series("owner's port", cpu)) {
      for (int i = 0; i < setup.number("threads", 64); i++) {
        relayed.openConnections.add(ReplayConnection.http(otherPort, TOPIC));
        direct.openConnections.add(ReplayConnection.http(ownerPort, TOPIC));
      }
      compare(relayed, direct, "at the owner's port", RELAYED_TARGET);
    }
  }

  void runBuilds() throws Exception {
    Path jar = Path.of(setup.option("jar", ""));
    if (!Files.isRegularFile(jar)) {
      throw new IllegalArgumentException("--jar must name the mq-server.jar of another build");
    }
    Path home = setup.folder("builds");
    try (BenchmarkServers.DeleteOnClose _ = new BenchmarkServers.DeleteOnClose(home);
        ServerProcess own =
            BenchmarkSetup.server(home.resolve("own"), ServerFlags.broker(), List.of());
        ServerProcess other =
            ServerProcess.start(jar, home.resolve("other"), ServerFlags.broker(), List.of());
        Series first = new Series("this build", own::cpuTime);
        Series second = new Series("other build", other::cpuTime)) {
      for (int i = 0; i < setup.number("threads", 64); i++) {
        first.openConnections.add(
            ReplayConnection.remoting(ProtocolBenchmark.port(own.remoting()), TOPIC, i % QUEUES));
        second.openConnections.add(
            ReplayConnection.remoting(ProtocolBenchmark.port(other.remoting()), TOPIC, i % QUEUES));
      }
      compare(first, second, "of the other build", DIRECT_TARGET);
    }
  }

  private void compare(Series measured, Series peer, String peerName, double target)
      throws Exception {
    ClientLoad load = new ClientLoad(Duration.ofSeconds(setup.number("seconds", 2)));
    int rounds = setup.number("turns", 15);
    setup.print(
        "%n%d connections, %d rounds of %d s%n",
        peer.openConnections.size(), rounds, load.length().toSeconds());
    for (int round = -Math.min(rounds, WARM_UP_ROUNDS); round < rounds; round++) {
      measured.runRound(load, round >= 0);
      peer.runRound(load, round >= 0);
    }
    setup.print(
        "%s%n%s%n%.2f times the rate %s; target: %.2f%n",
        measured, peer, measured.measured.medianRatio(peer.measured), peerName, target);
  }
}
