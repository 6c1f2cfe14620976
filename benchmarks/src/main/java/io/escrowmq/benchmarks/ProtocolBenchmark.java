package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.Measurement;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Turns;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Compares sends over HTTP or MQTT with sends over the remoting protocol. Both send the same messages to the same server in alternating rounds, on the same number of connections, each of which waits for its response.
 */
final class ProtocolBenchmark {

  private static final int WARM_UP_TURNS = 5;
  private static final int QUEUES = 8;

  private final Other other;
  private final Path directory;
  private final ClientLoad load;
  private final int turns;
  private final List<Integer> connections;
  private final String durability;
  private final PrintStream out;

  /**
   * The protocol that is compared with the remoting protocol.
   */
  enum Other {
    HTTP("httpMessages", 0.5),
    MQTT("mqtt", 0.8);

    private final String role;
    private final double target;

    Other(String role, double target) {
      this.role = role;
      this.target = target;
    }
  }

  ProtocolBenchmark(Setup setup, Other other) {
    this.other = other;
    this.directory = setup.directory();
    this.load = new ClientLoad(setup.length());
    this.turns = setup.number("turns", 5);
    this.connections = Bench.threads(setup.options(), "64");
    this.durability = setup.option("durability", "durable");
    this.out = setup.out();
  }

  void run() throws Exception {
    Path home = directory.resolve("http-" + System.nanoTime());
    Path jar = Path.of(System.getProperty("escrowmq.server.jar"));
    List<String> settings =
        List.of(
            "--escrowmq." + other.name().toLowerCase(Locale.ROOT) + ".port=0",
            "--escrowmq.storage.durability=" + durability);
    try (Contenders.Removed _ = new Contenders.Removed(home);
        ServerProcess server = ServerProcess.start(jar, home, ServerFlags.broker(), settings)) {
      for (int count : connections) {
        measure(server, count);
      }
    }
  }

  private void measure(ServerProcess server, int count) throws Exception {
    out.printf(
        Locale.ROOT,
        "%n%d connections, %d turns of %d s, %s%n",
        count,
        turns,
        load.length().toSeconds(),
        durability);
    String topic = "bench-" + System.nanoTime();
    int port = port(server.endpoint(other.role));
    int remoting = port(server.remoting());
    try (Series first = new Series(other.name(), server);
        Series second = new Series("remoting", server)) {
      for (int i = 0; i < count; i++) {
        first.lines.add(
            other == Other.HTTP ? RequestLine.http(port, topic) : RequestLine.mqtt(port, topic, i));
        second.lines.add(RequestLine.remoting(remoting, topic, i % QUEUES));
      }
      for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
        first.turn(load, turn >= 0);
        second.turn(load, turn >= 0);
      }
      out.println(first);
      out.println(second);
      out.printf(
          Locale.ROOT,
          "%.2f times the rate of the remoting protocol; target: %.1f%n",
          first.measured.medianRatio(second.measured),
          other.target);
    }
  }

  private static int port(String address) {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }

  /**
   * The rounds of one protocol.
   */
  private static final class Series implements AutoCloseable {

    private final String name;
    private final ServerProcess server;
    private final List<RequestLine> lines = new ArrayList<>();
    private final Turns measured = new Turns();
    private Duration cpu = Duration.ZERO;

    Series(String name, ServerProcess server) {
      this.name = name;
      this.server = server;
    }

    void turn(ClientLoad load, boolean counts) throws Exception {
      Queue<RequestLine> free = new ConcurrentLinkedQueue<>(lines);
      Duration before = server.cpuTime();
      Measurement turn = load.measure(lines.size(), () -> send(free));
      if (counts) {
        measured.add(turn);
        cpu = cpu.plus(server.cpuTime()).minus(before);
      }
    }

    /**
     * Sends on a free connection. There are as many connections as threads, so one is always free.
     */
    private static int send(Queue<RequestLine> free) throws IOException {
      RequestLine line = free.remove();
      int sent = line.send();
      free.add(line);
      return sent;
    }

    @Override
    public void close() throws IOException {
      for (RequestLine line : lines) {
        line.close();
      }
    }

    @Override
    public String toString() {
      Measurement sum = measured.sum();
      return String.format(
          Locale.ROOT,
          "%-12s %s   server CPU %.0f us/message",
          name,
          sum,
          cpu.toNanos() / 1e3 / sum.operations());
    }
  }
}
