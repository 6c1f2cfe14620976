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
 * A test server on free ports, in a separate JVM. Its data is deleted when it is closed. The first
 * start in a test run takes a few seconds, and each further start well under a second. Not
 * thread-safe.
 */
public final class EscrowServer implements AutoCloseable {

  /** Tells the libraries in this JVM that the server is temporary; see {@code TableOwner}. */
  private static final String TEST_SERVER_PROPERTY = "escrowmq-test-server.";

  private final Path directory;
  private final ServerProcess server;

  private EscrowServer(Path directory, ServerProcess server) {
    this.directory = directory;
    this.server = server;
    System.setProperty(TEST_SERVER_PROPERTY + address(), "true");
  }

  /**
   * Starts a server and waits until it accepts messages.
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
          ServerProcess.startControlled(ServerJar.path(), directory.resolve("data"), arguments));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the name server address for clients, as {@code host:port}. */
  public String address() {
    return server.nameServer();
  }

  /** Returns the address for gRPC clients, as {@code host:port}. */
  public String grpc() {
    return server.grpc();
  }

  /** Returns the base URL of the REST API. */
  public String http() {
    return server.http();
  }

  /** Returns the server's clock. */
  public TestClock clock() {
    return time -> server.sendCommand("advance", Long.toString(time.toMillis()));
  }

  /** Returns a view of a topic, which need not exist. */
  public TestTopic topic(String name) {
    return new TestTopic(server, name);
  }

  /** Makes the next requests of a kind fail; a {@code times} of 0 cancels pending failures. */
  public void failNext(Request request, int times) {
    server.sendCommand("fail", request.commandName(), Integer.toString(times));
  }

  /** Returns the clients' operations on messages and transactions, one line each. */
  public List<String> timeLine() {
    return server.sendCommand("events");
  }

  /** Kills the process with SIGKILL, to simulate a crash. The stored messages are kept. */
  public void kill() {
    server.kill();
  }

  /** Stops the server gracefully. */
  public void stop() {
    server.stop();
  }

  /**
   * Starts the server again after {@link #kill} or {@link #stop}, with the same messages and
   * addresses.
   */
  public void restart() {
    server.restart();
  }

  /** Returns the last lines of the server's log. */
  public String log() {
    return server.logTail();
  }

  @Override
  public void close() {
    System.clearProperty(TEST_SERVER_PROPERTY + address());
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
