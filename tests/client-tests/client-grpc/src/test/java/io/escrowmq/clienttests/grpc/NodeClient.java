package io.escrowmq.clienttests.grpc;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Runs the official Node.js client as a child process. The program {@code client.js} runs a named
 * scenario, and prints one line for each event.
 */
final class NodeClient implements AutoCloseable {

  private static final Path PROGRAM = Path.of("src", "test", "node", "client.js").toAbsolutePath();
  private static final long AWAIT_TIMEOUT_SECONDS = 90;

  /** Marks the end of the output. No real line can equal it. */
  private static final String END = "\n";

  private final Process process;
  private final Path log;
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

  private NodeClient(Process process, Path log) {
    this.process = process;
    this.log = log;
    Thread.ofPlatform()
        .daemon()
        .name("node-client")
        .start(() -> {
          process.inputReader().lines().forEach(lines::add);
          lines.add(END);
        });
  }

  /** Starts the client, or skips the test if Node.js or the client's packages are missing. */
  static NodeClient start(GrpcClients clients, String scenario, String topic, String group) {
    if (!isInstalled("node")) {
      leaveOut("Node.js and npm");
    }
    if (!Files.exists(PROGRAM.resolveSibling("node_modules").resolve(".package-lock.json"))) {
      leaveOut("its packages: npm ci in tests/client-tests/client-grpc/src/test/node");
    }
    try {
      Path logs = Files.createDirectories(Path.of("target", "client-logs").toAbsolutePath());
      Path log = Files.createTempFile(logs, "node-" + scenario + "-", ".log");
      ProcessBuilder builder =
          new ProcessBuilder(
                  "node", PROGRAM.toString(), scenario, clients.server().grpc(), topic, group)
              .redirectError(log.toFile());
      // The client writes its log below the home directory.
      builder.environment().put("HOME", logs.toString());
      return new NodeClient(builder.start(), log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isInstalled(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }

  /** Skips the test, and prints a line that {@code ./mq test} repeats in its summary. */
  private static void leaveOut(String missing) {
    System.out.println("left out: NodeClientIT (the official Node.js client) needs " + missing);
    Assumptions.abort("needs " + missing);
  }

  /** Writes a line to the client's standard input. */
  void tell(String line) throws IOException {
    process.outputWriter().append(line).append('\n').flush();
  }

  /** Waits for the given number of output lines, and returns them. */
  List<String> next(int count) throws InterruptedException {
    List<String> next = new ArrayList<>();
    while (next.size() < count) {
      String line = line();
      if (line.equals(END)) {
        throw new AssertionError("it ended after " + next + "; " + log + " says why");
      }
      next.add(line);
    }
    return next;
  }

  /** Returns the remaining output lines, once the client has exited. */
  List<String> rest() throws InterruptedException {
    List<String> rest = new ArrayList<>();
    for (String line = line(); !line.equals(END); line = line()) {
      rest.add(line);
    }
    if (process.waitFor() != 0) {
      throw new AssertionError("it failed after " + rest + "; " + log + " says why");
    }
    return rest;
  }

  private String line() throws InterruptedException {
    String line = lines.poll(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    if (line == null) {
      throw new AssertionError("silent for " + AWAIT_TIMEOUT_SECONDS + " s; " + log + " says why");
    }
    return line;
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
