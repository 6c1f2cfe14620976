package io.escrowmq.server;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A server as a process of its own, run from the test's class path. */
final class ServerProcess implements AutoCloseable {

  private static final long AWAIT_TIMEOUT_SECONDS = 300;

  private final Process process;
  private final Path errors;
  private final BufferedReader output;
  private final List<String> lines = new ArrayList<>();

  private ServerProcess(Process process, Path errors) {
    this.process = process;
    this.errors = errors;
    this.output = process.inputReader(StandardCharsets.UTF_8);
  }

  static ServerProcess start(Path dataDir, String... more) throws IOException {
    return start(List.of(), dataDir, more);
  }

  static ServerProcess start(List<String> jvmOptions, Path dataDir, String... more)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.add("-XX:TieredStopAtLevel=1");
    command.add("-Xmx256m");
    command.addAll(jvmOptions);
    command.add("-cp");
    command.add(System.getProperty("java.class.path"));
    command.add(EscrowServer.class.getName());
    command.addAll(List.of(RunningServer.arguments(dataDir, more)));
    Path errors = Files.createTempFile("server-", ".err");
    return new ServerProcess(
        new ProcessBuilder(command).redirectError(errors.toFile()).start(), errors);
  }

  /** Reads standard output until a line contains the text. */
  String awaitLine(String text) throws IOException {
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      lines.add(line);
      if (line.contains(text)) {
        return line;
      }
    }
    throw new IllegalStateException("the process ended: " + lines + errors());
  }

  /** Returns the lines that {@link #awaitLine} has read. */
  List<String> lines() {
    return List.copyOf(lines);
  }

  String errors() throws IOException {
    return Files.readString(errors);
  }

  long pid() {
    return process.pid();
  }

  /** Sends SIGTERM; unlike {@link Process#destroy} without closing the streams. */
  void terminate() {
    process.toHandle().destroy();
  }

  int awaitExit() throws InterruptedException, IOException {
    if (!process.waitFor(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the process goes on: " + lines + errors());
    }
    return process.exitValue();
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly();
    output.close();
    Files.deleteIfExists(errors);
  }
}
