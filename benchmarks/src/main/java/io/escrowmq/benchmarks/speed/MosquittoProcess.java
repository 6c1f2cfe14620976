package io.escrowmq.benchmarks.speed;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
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
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      this.address = new InetSocketAddress(free.getInetAddress(), free.getLocalPort());
    }
    Path settings =
        Files.writeString(
            directory.resolve("mosquitto.conf"),
            """
            listener %s %s
            allow_anonymous true
            set_tcp_nodelay true
            """
                .formatted(address.getPort(), address.getAddress().getHostAddress()));
    Path log = directory.resolve("mosquitto.log");
    this.process =
        new ProcessBuilder(program.toString(), "-c", settings.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!Files.readString(log).contains(" running")) {
      if (process.waitFor(Duration.ofMillis(20)) || System.nanoTime() - deadline > 0) {
        close();
        throw new IOException("Mosquitto did not start; see " + log);
      }
    }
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
