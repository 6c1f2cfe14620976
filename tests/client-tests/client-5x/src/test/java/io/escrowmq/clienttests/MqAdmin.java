package io.escrowmq.clienttests;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Runs commands of the official {@code mqadmin} against a server, and returns their output.
 * Processes start on demand, and are shared by all tests that need no configuration files.
 */
final class MqAdmin implements AutoCloseable {
  private static final Path NO_FILES = Path.of("target");

  /** The pool's processes exit with this JVM, when their standard input is closed. */
  private static final Pool SHARED = new Pool(4);

  /** The timeout of a command, so that a hanging process cannot block the build. */
  private static final long SECONDS_PER_COMMAND = 90;

  private final String nameServer;
  private final Path home;
  private final Pool pool;

  MqAdmin(String nameServer) {
    this(nameServer, NO_FILES, SHARED);
  }

  /**
   * Creates a runner that reads the credentials in {@code conf/tools.yml} and the logging
   * configuration {@code conf/rmq.tools.logback.xml} below the home folder, if they exist.
   */
  MqAdmin(String nameServer, Path home) {
    this(nameServer, home, new Pool(2));
  }

  private MqAdmin(String nameServer, Path home, Pool pool) {
    this.nameServer = nameServer;
    this.home = home;
    this.pool = pool;
  }

  /** A bounded pool of processes. Several run at once, because a command mostly waits. */
  private record Pool(Semaphore places, Queue<Session> idle) {
    Pool(int processes) {
      this(new Semaphore(processes), new ConcurrentLinkedQueue<>());
    }
  }

  /** Runs a command, given as one text with single blanks between its words. */
  String line(String command) {
    return run(command.split(" ", -1));
  }

  /**
   * Runs one command; the name server's address is added.
   *
   * @return everything that it printed
   */
  String run(String... command) {
    return tell(withNameServer(command));
  }

  /** Returns the output of mqadmin without a command. */
  String help() {
    return tell(List.of());
  }

  /**
   * Runs a command that never exits in its own process, and kills the process once the command
   * prints a matching line or fails.
   */
  String until(Pattern enough, String... command) {
    return alone(line -> enough.matcher(line).find() || line.equals(MqAdminLoop.DONE), command);
  }

  /** Like {@link #until}, for a command that returns at once and prints from other threads. */
  String inBackgroundUntil(Pattern enough, String... command) {
    return alone(enough.asPredicate(), command);
  }

  /** Runs a command that works only once in a process. */
  String once(String... command) {
    return alone(MqAdminLoop.DONE::equals, command);
  }

  private String alone(Predicate<String> last, String... command) {
    Session session = start();
    try {
      return session.run(withNameServer(command), last);
    } finally {
      session.kill();
    }
  }

  /**
   * Starts a process, and warms it up with a first command. The client waits only 3 s for its own
   * locks, and class loading can take longer on a busy machine.
   */
  private Session start() {
    Session session = Session.start(home);
    session.run(withNameServer("clusterList"), MqAdminLoop.DONE::equals);
    return session;
  }

  private List<String> withNameServer(String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.add("-n");
    arguments.add(nameServer);
    return arguments;
  }

  private String tell(List<String> arguments) {
    pool.places().acquireUninterruptibly();
    try {
      Session known = pool.idle().poll();
      Session session = known == null ? start() : known;
      String printed = session.run(arguments, MqAdminLoop.DONE::equals);
      // A failed session is not reused, because its process has ended.
      pool.idle().add(session);
      return printed;
    } finally {
      pool.places().release();
    }
  }

  @Override
  public void close() {
    if (!pool.equals(SHARED)) {
      pool.idle().forEach(Session::close);
    }
  }

  /** One process that runs one command at a time. */
  private record Session(Process process, Writer in, BufferedReader out) {

    static Session start(Path home) {
      String classPath =
          System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
      String logs = System.getProperty("rocketmq.log.root", "target");
      ProcessBuilder builder =
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-Xmx256m",
              "-XX:TieredStopAtLevel=1",
              "-XX:+UseSerialGC",
              "-Dcom.rocketmq.remoting.client.connect.timeout=" + MqAdminTimeouts.MIN_TIMEOUT_MS,
              "-Drocketmq.log.root=" + logs,
              "-Drocketmq.client.logRoot=" + logs,
              "-Drocketmq.home.dir=" + home.toAbsolutePath(),
              "-Drmq.logback.configurationFile=" + home.resolve("conf/rmq.tools.logback.xml"),
              "-cp",
              classPath,
              MqAdminLoop.class.getName());
      try {
        Process process = builder.redirectErrorStream(true).start();
        return new Session(
            process,
            new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8),
            new BufferedReader(
                new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Runs a command, and returns its output up to the line that matches {@code last}. */
    String run(List<String> arguments, Predicate<String> last) {
      StringBuilder printed = new StringBuilder();
      CompletableFuture<String> answer = new CompletableFuture<>();
      var _ =
          answer
              .orTimeout(SECONDS_PER_COMMAND, TimeUnit.SECONDS)
              .whenComplete((_, late) -> {
                if (late != null) {
                  kill();
                }
              });
      try {
        in.write(String.join("\t", arguments) + "\n");
        in.flush();
        String line = out.readLine();
        while (line != null && !last.test(line)) {
          printed.append(line).append('\n');
          line = out.readLine();
        }
        if (line == null) {
          String what = answer.isDone() ? " took too long: " : " ended mqadmin: ";
          throw new AssertionError(String.join(" ", arguments) + what + printed);
        }
        if (!line.equals(MqAdminLoop.DONE)) {
          printed.append(line).append('\n');
        }
      } catch (IOException e) {
        throw new UncheckedIOException("after " + printed, e);
      } finally {
        answer.complete("");
      }
      return printed.toString();
    }

    void kill() {
      process.destroyForcibly();
    }

    void close() {
      try {
        in.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        process.destroy();
      }
    }
  }
}
