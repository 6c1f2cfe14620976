package io.escrowmq.dev.ignite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** One Ignite process, with its configuration, data and log in one folder. */
final class IgniteNode {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final long POLL_MS = 200;
  private static final int LOG_TAIL_LINES = 60;

  record Ports(int network, int client, int management) {}

  private final Path folder;
  private final Ports ports;
  private final List<String> javaCommand;
  private @Nullable Process process;
  private boolean closed;

  IgniteNode(Path folder, Ports ports, List<String> javaCommand) {
    this.folder = folder;
    this.ports = ports;
    this.javaCommand = javaCommand;
  }

  String name() {
    return folder.getFileName().toString();
  }

  String address() {
    return "127.0.0.1:" + ports.client();
  }

  String managementUrl() {
    return "http://127.0.0.1:" + ports.management();
  }

  /**
   * Writes a configuration with little memory and few threads, because all nodes share one machine.
   * Ignite refuses further settings that repeat a key.
   */
  void configure(List<IgniteNode> members, List<String> settings) throws IOException {
    List<String> seeds =
        members.stream().map(member -> "\"127.0.0.1:" + member.ports.network() + "\"").toList();
    Files.writeString(
        Files.createDirectory(folder).resolve("ignite.conf"),
        """
        ignite {
          # For the filters of zones.
          nodeAttributes.nodeAttributes.node = "%s"
          network.port = %s
          network.listenAddresses = ["127.0.0.1"]
          network.nodeFinder { type = STATIC, netClusterNodes = %s }
          network.membership.scaleCube.metadataTimeoutMillis = 10000
          # Halves the time until the cluster replaces a killed node.
          network.membership.failurePingIntervalMillis = 1000
          clientConnector { port = %s, listenAddresses = ["127.0.0.1"] }
          rest.port = %s
          raft.fsync = true
          raft.retryTimeoutMillis = 50000
          raft.disruptor { stripes = 2, logManagerStripes = 1 }
          storage.profiles.default { engine = aipersist, sizeBytes = 536870912 }
          storage.engines.aipersist.checkpoint { checkpointThreads = 1, compactionThreads = 1 }
          sql { execution.threadCount = 2, planner.threadCount = 2 }
          failureHandler.dumpThreadsOnFailure = false
          %s
        }
        """
            .formatted(
                name(),
                ports.network(),
                seeds,
                ports.client(),
                ports.management(),
                String.join("\n", settings)));
  }

  /** Starts the process without waiting. */
  synchronized void launch() {
    if (closed || (process != null && process.isAlive())) {
      throw new IllegalStateException("Ignite's " + name() + " is running or has been closed");
    }
    ProcessBuilder builder =
        new ProcessBuilder().directory(folder.toFile()).redirectErrorStream(true);
    builder.command().addAll(javaCommand);
    builder
        .command()
        .addAll(
            List.of(
                "--config-path=ignite.conf",
                "--work-dir=" + folder.resolve("data"),
                "--node-name=" + name()));
    try {
      Files.deleteIfExists(folder.resolve(IgniteNodeMain.READY_FILE));
      process = builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile())).start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start Ignite's " + name(), e);
    }
  }

  void awaitJoined() {
    await("join the cluster", () -> Files.exists(folder.resolve(IgniteNodeMain.READY_FILE)));
  }

  /**
   * Waits for a step of the start, and fails with the end of the log if the process exits or the
   * timeout expires.
   */
  void await(String step, BooleanSupplier done) {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    try {
      while (!done.getAsBoolean()) {
        if (process().waitFor(POLL_MS, TimeUnit.MILLISECONDS) || System.nanoTime() > deadline) {
          throw new IllegalStateException(
              "Ignite's " + name() + " did not " + step + ":\n" + logTail());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while Ignite was starting", e);
    }
  }

  synchronized Process process() {
    if (process == null) {
      throw new IllegalStateException("Ignite's " + name() + " has not been started");
    }
    return process;
  }

  synchronized void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Kills the process, and prevents a restart by another thread. */
  synchronized void close() {
    closed = true;
    kill();
  }

  private Path log() {
    return folder.resolve("node.log");
  }

  private String logTail() {
    try {
      List<String> lines = Files.readAllLines(log(), ISO_8859_1);
      return String.join(
          "\n", lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "no log: " + e;
    }
  }
}
