package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A Mosquitto broker on the loopback address that keeps its messages in memory. */
final class MosquittoProcess implements AutoCloseable {

  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  private final InetSocketAddress address;
  private final Process process;

  /** Starts the broker and waits until it listens. Its settings and log go into the directory. */
  MosquittoProcess(Path program, Path directory) throws IOException, InterruptedException {
    this.address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), BenchmarkProcesses.freePort());
    Path settings =
        Files.writeString(
            directory.resolve("mosquitto.conf"),
            """
            listener %s %s
            allow_anonymous true
            set_tcp_nodelay true
            """
                .formatted(address.getPort(), address.getAddress().getHostAddress()));
    ProcessBuilder command = new ProcessBuilder(program.toString(), "-c", settings.toString());
    this.process =
        BenchmarkProcesses.startServer(
            command, directory.resolve("mosquitto.log"), " running", START_TIMEOUT);
  }

  InetSocketAddress address() {
    return address;
  }

  ProcessHandle handle() {
    return process.toHandle();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
