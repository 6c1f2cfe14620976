package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Compares sends over HTTP or MQTT with sends over the remoting protocol. Both send the same
 * messages to the same server in alternating rounds, on the same number of connections, each of
 * which waits for its response.
 */
final class ProtocolBenchmark {

  private static final int WARM_UP_ROUNDS = 5;
  private static final int QUEUES = 8;

  private final BenchmarkSetup setup;
  private final ComparedProtocol protocol;

  ProtocolBenchmark(BenchmarkSetup setup, ComparedProtocol protocol) {
    this.setup = setup;
    this.protocol = protocol;
  }

  /** The protocol that is compared with the remoting protocol. */
  enum ComparedProtocol {
    HTTP("httpMessages", 0.5),
    MQTT("mqtt", 0.8);

    private final String role;
    private final double target;

    ComparedProtocol(String role, double target) {
      this.role = role;
      this.target = target;
    }
  }

  void run() throws Exception {
    Path home = setup.folder("http");
    String durability = setup.option("durability", "durable");
    List<String> settings =
        List.of(
            "--escrowmq." + protocol.name().toLowerCase(Locale.ROOT) + ".port=0",
            "--escrowmq.storage.durability=" + durability);
    try (BenchmarkServers.DeleteOnClose _ = new BenchmarkServers.DeleteOnClose(home);
        ServerProcess server = BenchmarkSetup.server(home, ServerFlags.broker(), settings)) {
      for (int count : Bench.threads(setup.options(), "64")) {
        measure(server, count, durability);
      }
    }
  }

  private void measure(ServerProcess server, int count, String durability) throws Exception {
    ClientLoad load = new ClientLoad(setup.length());
    int rounds = setup.number("turns", 5);
    setup.print(
        "%n%d connections, %d rounds of %d s, %s%n",
        count, rounds, load.length().toSeconds(), durability);
    String topic = "bench-" + System.nanoTime();
    int port = port(server.endpoint(protocol.role));
    int remoting = port(server.remoting());
    try (Series first = new Series(protocol.name(), server::cpuTime);
        Series second = new Series("remoting", server::cpuTime)) {
      for (int i = 0; i < count; i++) {
        first.openConnections.add(
            protocol == ComparedProtocol.HTTP
                ? ReplayConnection.http(port, topic)
                : ReplayConnection.mqtt(port, topic, i));
        second.openConnections.add(ReplayConnection.remoting(remoting, topic, i % QUEUES));
      }
      for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
        first.runRound(load, round >= 0);
        second.runRound(load, round >= 0);
      }
      setup.print("%s%n%s%n", first, second);
      setup.print(
          "%.2f times the rate of the remoting protocol; target: %.1f%n",
          first.measured.medianRatio(second.measured), protocol.target);
    }
  }

  static int port(String address) {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }

  /** Runs the measurement rounds of one protocol, and accumulates their results. */
  static final class Series implements AutoCloseable {

    private final String name;
    private final Supplier<Duration> cpuTime;
    final List<ReplayConnection> openConnections = new ArrayList<>();
    final RoundResults measured = new RoundResults();
    private Duration cpu = Duration.ZERO;

    Series(String name, Supplier<Duration> cpuTime) {
      this.name = name;
      this.cpuTime = cpuTime;
    }

    void runRound(ClientLoad load, boolean isMeasured) throws Exception {
      Queue<ReplayConnection> free = new ConcurrentLinkedQueue<>(openConnections);
      Duration before = cpuTime.get();
      LoadResult round = load.measure(openConnections.size(), () -> send(free));
      if (isMeasured) {
        measured.add(round);
        cpu = cpu.plus(cpuTime.get()).minus(before);
      }
    }

    /**
     * Sends on a free connection. There are as many connections as threads, so one is always free.
     */
    private static int send(Queue<ReplayConnection> free) throws IOException {
      ReplayConnection connection = free.remove();
      int sent = connection.send();
      free.add(connection);
      return sent;
    }

    @Override
    public void close() throws IOException {
      for (ReplayConnection connection : openConnections) {
        connection.close();
      }
    }

    @Override
    public String toString() {
      LoadResult sum = measured.sum();
      return BenchmarkSetup.format(
          "%-12s %s   server CPU %.0f us/message", name, sum, sum.cpuMicrosPerOperation(cpu));
    }
  }
}
