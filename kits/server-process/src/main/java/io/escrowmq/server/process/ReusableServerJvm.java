package io.escrowmq.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A JVM that runs servers one after another. The first server loads the classes, so that each later
 * server starts in a third of a second. Stopping a server leaves the JVM idle for reuse; killing a
 * server kills the JVM. The JVM reads {@code io.escrowmq.server.testing.TestServers} commands from
 * its standard input, and exits with its parent process.
 */
final class ReusableServerJvm implements ServerJvm {

  private static final String MAIN = "io.escrowmq.server.testing.TestServers";

  /**
   * The jar with the main class. It is in the same directory as the server's jar, and is omitted in
   * production.
   */
  private static final String MAIN_JAR = "mq-server-testing.jar";

  private static final String LINE = "escrowmq= ";
  private static final String DONE = "escrowmq.";
  private static final String ERROR = "escrowmq! ";
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_IDLE = 2;

  private static final Map<List<String>, Deque<ReusableServerJvm>> IDLE = new ConcurrentHashMap<>();

  private record PendingCommand(CompletableFuture<List<String>> response, List<String> lines) {}

  private final List<String> command;
  private final Process process;
  private final Writer commands;
  private final Deque<PendingCommand> pendingCommands = new ArrayDeque<>();
  private volatile Path log;
  private volatile boolean serverRunning;
  private volatile boolean processExposed;
  private volatile CompletableFuture<List<String>> started = new CompletableFuture<>();

  private ReusableServerJvm(List<String> command, Path log) {
    this.command = command;
    this.log = log;
    try {
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    commands = process.outputWriter(UTF_8);
    Thread reader = new Thread(this::read, "server-answers");
    reader.setDaemon(true);
    reader.start();
  }

  /**
   * Starts a server in an idle or new JVM, without waiting until the server is ready.
   *
   * @param java the {@code java} command with its options
   * @param log the file to which the server's output is appended
   * @param controlled whether the server accepts test control commands
   */
  static ReusableServerJvm start(
      List<String> java, Path jar, Path log, List<String> arguments, boolean controlled) {
    List<String> command = new ArrayList<>(java);
    command.addAll(List.of("-cp", classPath(jar), MAIN));
    ReusableServerJvm jvm = idle(command);
    if (jvm == null) {
      jvm = new ReusableServerJvm(command, log);
    }
    jvm.log = log;
    jvm.serverRunning = true;
    List<String> words = new ArrayList<>(List.of(controlled ? "rule" : "start", log.toString()));
    words.addAll(arguments);
    jvm.started = jvm.submit(words);
    return jvm;
  }

  /**
   * Returns the server's jar, plus {@link #MAIN_JAR} if that file exists. Earlier releases have all
   * classes in the server's jar.
   */
  private static String classPath(Path jar) {
    Path main = jar.resolveSibling(MAIN_JAR);
    return Files.exists(main) ? jar + File.pathSeparator + main : jar.toString();
  }

  private static ReusableServerJvm idle(List<String> command) {
    Deque<ReusableServerJvm> waiting = IDLE.computeIfAbsent(command, key -> new ArrayDeque<>());
    synchronized (waiting) {
      ReusableServerJvm jvm = waiting.pollFirst();
      while (jvm != null && !jvm.process.isAlive()) {
        jvm = waiting.pollFirst();
      }
      return jvm;
    }
  }

  @Override
  public List<String> sendCommand(List<String> words) {
    return await(submit(words), RESPONSE_TIMEOUT);
  }

  @Override
  public Process process() {
    processExposed = true;
    return process;
  }

  @Override
  public boolean isServerRunning() {
    return serverRunning && process.isAlive() && !started.isCompletedExceptionally();
  }

  @Override
  public boolean endsWithin(Duration time) {
    return DedicatedServerJvm.awaitExit(process, time) || !isServerRunning();
  }

  @Override
  public void stop(Duration timeout) {
    if (isServerRunning()) {
      await(submit(List.of("stop")), timeout);
      serverRunning = false;
      if (processExposed) {
        kill();
      } else {
        returnToPool();
      }
    }
  }

  @Override
  public void end(Duration timeout) {
    await(submit(List.of("stop")), timeout);
    serverRunning = false;
    try {
      commands.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!DedicatedServerJvm.awaitExit(process, timeout)) {
      kill();
    }
  }

  @Override
  public void release() {
    if (processExposed) {
      kill();
      return;
    }
    try {
      stop(RELEASE_TIMEOUT);
    } catch (IllegalStateException tooSlow) {
      kill();
    }
  }

  @Override
  public void kill() {
    serverRunning = false;
    process.destroyForcibly();
    if (!DedicatedServerJvm.awaitExit(process, RESPONSE_TIMEOUT)) {
      throw new IllegalStateException("the process did not exit: " + process.pid());
    }
  }

  /** Keeps this JVM for the next server, or kills it if enough JVMs are idle. */
  private void returnToPool() {
    Deque<ReusableServerJvm> waiting = IDLE.computeIfAbsent(command, key -> new ArrayDeque<>());
    synchronized (waiting) {
      if (waiting.size() < MAX_IDLE) {
        waiting.addFirst(this);
        return;
      }
    }
    kill();
  }

  private CompletableFuture<List<String>> submit(List<String> words) {
    List<String> encoded = words.stream().map(word -> URLEncoder.encode(word, UTF_8)).toList();
    PendingCommand pendingCommand =
        new PendingCommand(new CompletableFuture<>(), new ArrayList<>());
    synchronized (pendingCommands) {
      pendingCommands.addLast(pendingCommand);
      try {
        commands.write(String.join(" ", encoded) + "\n");
        commands.flush();
      } catch (IOException e) {
        pendingCommand.response().completeExceptionally(e);
      }
    }
    return pendingCommand.response();
  }

  private List<String> await(CompletableFuture<List<String>> answer, Duration timeout) {
    try {
      return answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the command failed: " + e.getMessage(), e);
    } catch (TimeoutException e) {
      kill();
      throw new IllegalStateException("the server did not respond within " + timeout, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /**
   * Reads the output. Responses arrive in the order of the commands; all other lines go to the log.
   */
  private void read() {
    try (BufferedReader answers = process.inputReader(UTF_8)) {
      for (String line = answers.readLine(); line != null; line = answers.readLine()) {
        if (!handleResponseLine(line)) {
          appendToLog(line);
        }
      }
      end("the process has exited");
    } catch (IOException e) {
      end(e.toString());
    }
  }

  private void appendToLog(String line) throws IOException {
    try {
      Files.writeString(log, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (NoSuchFileException deleted) {
      // Drop the line: the test that last used this JVM has finished and deleted the log's
      // directory.
    }
  }

  private boolean handleResponseLine(String line) {
    synchronized (pendingCommands) {
      PendingCommand first = pendingCommands.peekFirst();
      if (first == null) {
        return false;
      }
      if (line.startsWith(LINE)) {
        first.lines().add(line.substring(LINE.length()));
      } else if (line.equals(DONE)) {
        pendingCommands.removeFirst().response().complete(first.lines());
      } else if (line.startsWith(ERROR)) {
        pendingCommands
            .removeFirst()
            .response()
            .completeExceptionally(new IllegalStateException(line.substring(ERROR.length())));
      } else {
        return false;
      }
      return true;
    }
  }

  private void end(String reason) {
    synchronized (pendingCommands) {
      pendingCommands.forEach(pendingCommand ->
          pendingCommand.response().completeExceptionally(new IllegalStateException(reason)));
      pendingCommands.clear();
    }
  }
}
