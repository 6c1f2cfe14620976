package io.escrowmq.test;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A server of a test, on free ports and in a JVM of its own; what it stores is deleted at its end.
 * The first start of a test run takes a few seconds, each other one well below a second. Not
 * thread-safe.
 */
public final class EscrowServer implements AutoCloseable {

  private final Path directory;
  private final ServerProcess server;

  private EscrowServer(Path directory, ServerProcess server) {
    this.directory = directory;
    this.server = server;
  }

  /**
   * Starts one and waits until it accepts messages.
   *
   * @param settings such as {@code escrowmq.topics.auto-create=false}
   */
  public static EscrowServer start(String... settings) {
    try {
      Path directory = Files.createTempDirectory("escrowmq-test");
      List<String> arguments =
          Arrays.stream(settings)
              .map(setting -> setting.startsWith("--") ? setting : "--" + setting)
              .toList();
      return new EscrowServer(
          directory,
          ServerProcess.startRuled(ServerJar.path(), directory.resolve("data"), arguments));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What clients are configured with: {@code host:port} of the name server role. */
  public String address() {
    return server.nameServer();
  }

  /** Where gRPC clients connect to: {@code host:port}. */
  public String grpc() {
    return server.grpc();
  }

  /** Base URL of the REST API. */
  public String http() {
    return server.http();
  }

  /** The server's clock. */
  public TestClock clock() {
    return time -> server.order("advance", Long.toString(time.toMillis()));
  }

  /** A topic, whether it exists or not. */
  public TestTopic topic(String name) {
    return new TestTopic(server, name);
  }

  /** Makes the next requests of a kind fail; none any more if {@code times} is 0. */
  public void failNext(Request request, int times) {
    server.order("fail", request.word(), Integer.toString(times));
  }

  /** What clients did with messages and transactions, a line each. */
  public List<String> timeLine() {
    return server.order("events");
  }

  /** Ends the process as a power failure would, with SIGKILL. Its messages are still there. */
  public void kill() {
    server.kill();
  }

  /** Ends it as an operator does. */
  public void stop() {
    server.stop();
  }

  /** Starts it again after {@link #kill} or {@link #stop}, with its messages and addresses. */
  public void restart() {
    server.restart();
  }

  /** The last lines that the server logged. */
  public String log() {
    return server.logTail();
  }

  @Override
  public void close() {
    server.close();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
