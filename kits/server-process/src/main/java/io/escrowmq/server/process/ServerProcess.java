package io.escrowmq.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An EscrowMQ server in another JVM. The first start takes free ports; later starts reuse them, so
 * that clients find the server again. Not thread-safe.
 */
public final class ServerProcess implements AutoCloseable {

  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The timeout for the JVM's exit. A JVM that creates its class cache does so on exit, which takes
   * minutes if other builds run in parallel.
   */
  private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(4);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);
  private static final int LOG_TAIL_LINES = 40;
  private static final int LOWEST_PORT = 10_000;
  private static final int HIGHEST_PORT = 32_000;

  /** The server's message when a port is in use; see {@code StartFailureFormatter}. */
  private static final String PORT_TAKEN = "A port is taken";

  /**
   * JVM options that minimize the memory touched at startup: a small young generation and a small
   * commitlog ring buffer save a sixth of the startup time. A setting from the caller overrides the
   * ring buffer's size.
   */
  private static final List<String> QUICK_JVM =
      List.of(
          "-Xmx768m",
          "-Xmn32m",
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          // Clears the soft references that frameworks keep to stopped servers.
          "-XX:SoftRefLRUPolicyMSPerMB=10",
          "-Descrowmq.storage.commitlog.ring-bytes=8MB");

  /** Starts a server in a JVM, given the log file and the arguments. */
  private interface Launcher {
    ServerJvm launch(Path log, List<String> arguments);
  }

  /** The program of this process's own runtime, on which servers run too. */
  static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private Launcher launcher;
  private final Path dataDir;
  private final Path log;
  private List<String> settings;
  private final HttpClient http =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
  private Ports ports;
  private ServerJvm jvm;

  private ServerProcess(Launcher launcher, Path dataDir, List<String> settings) {

    this.launcher = launcher;
    this.dataDir = dataDir.toAbsolutePath();
    this.log = this.dataDir.resolveSibling(this.dataDir.getFileName() + ".log");
    this.settings = List.copyOf(settings);
    this.ports = freePorts();
    this.jvm = launch();
  }

  private record Ports(int nameServer, int remoting, int grpc, int http) {}

  /**
   * Chooses free ports. A clustered server has a remoting and a gRPC port for each shard, which
   * cannot be chosen in advance, so both are 0.
   */
  private Ports freePorts() {
    boolean cluster = settings.stream().anyMatch(it -> it.startsWith("--escrowmq.cluster."));
    int[] free = IntStream.generate(ServerProcess::freePort).distinct().limit(4).toArray();
    return new Ports(free[0], cluster ? 0 : free[1], cluster ? 0 : free[2], free[3]);
  }

  /**
   * Returns a free port outside the ephemeral range. With an ephemeral port, a client that
   * reconnects to a stopped server may be assigned that port for its own end. The client then
   * connects to itself, and occupies the port until it exits.
   */
  static int freePort() {
    int port = ThreadLocalRandom.current().nextInt(LOWEST_PORT, HIGHEST_PORT);
    while (!isFree(port)) {
      port = ThreadLocalRandom.current().nextInt(LOWEST_PORT, HIGHEST_PORT);
    }
    return port;
  }

  static boolean isFree(int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  /**
   * Returns the jar under test, named by the system property {@code escrowmq.server.jar}.
   *
   * @throws IllegalStateException if the jar does not exist
   */
  public static Path jar() {
    Path jar = Path.of(System.getProperty("escrowmq.server.jar", "")).toAbsolutePath().normalize();
    if (!Files.isRegularFile(jar)) {
      throw new IllegalStateException(
          "No server to test: the system property escrowmq.server.jar names '"
              + jar
              + "', which is not a file. Build the server first.");
    }
    return jar;
  }

  /**
   * Returns a new data directory for a server, under {@code target/servers}. The server's log is
   * written beside it.
   *
   * @param purpose the prefix of the parent directory's name
   */
  public static Path newFolder(String purpose) {
    try {
      Path servers = Files.createDirectories(Path.of("target", "servers").toAbsolutePath());
      return Files.createTempDirectory(servers, purpose + "-").resolve("data");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts the {@link #jar} under test as {@link #startQuickly} does.
   *
   * @param settings further arguments such as {@code --escrowmq.topics.auto-create=true}
   */
  public static ServerProcess start(Path dataDir, String... settings) {
    return startQuickly(jar(), dataDir, List.of(settings));
  }

  /**
   * Starts a jar in a small JVM tuned for startup time rather than throughput, and waits until the
   * server accepts messages. The JVM of a previously stopped server is reused, unless a caller has
   * accessed its process, for example for the process id.
   */
  public static ServerProcess startQuickly(Path jar, Path dataDir, List<String> settings) {
    return startWarm(jar, dataDir, quickOptions(jar), settings, false);
  }

  /**
   * Like {@link #startQuickly}, but the server also accepts test control commands; see {@link
   * #sendCommand}.
   */
  public static ServerProcess startControlled(Path jar, Path dataDir, List<String> settings) {
    return startWarm(jar, dataDir, quickOptions(jar), settings, true);
  }

  private static List<String> quickOptions(Path jar) {
    List<String> options = new ArrayList<>(QUICK_JVM);
    options.add(AotClassCache.option(jar, QUICK_JVM));
    return options;
  }

  /** Starts a server, reusing an idle JVM with these options if there is one. */
  static ServerProcess startWarm(
      Path jar, Path dataDir, List<String> jvmOptions, List<String> settings, boolean controlled) {
    List<String> java = command(JAVA, jvmOptions);
    ServerProcess server =
        new ServerProcess(
            (log, arguments) -> ReusableServerJvm.start(java, jar, log, arguments, controlled),
            dataDir,
            settings);
    server.awaitReady();
    return server;
  }

  /** Starts a jar with the given JVM options, and waits until the server accepts messages. */
  public static ServerProcess start(
      Path jar, Path dataDir, List<String> jvmOptions, List<String> settings) {
    ServerProcess server = launch(Path.of(JAVA), jar, dataDir, jvmOptions, settings);
    server.awaitReady();
    return server;
  }

  /**
   * Starts a jar with the given {@code java} command and JVM options, without waiting. Servers that
   * wait for each other must all be launched first, and then {@link #awaitReady awaited}.
   */
  public static ServerProcess launch(
      Path java, Path jar, Path dataDir, List<String> jvmOptions, List<String> settings) {
    return new ServerProcess(dedicated(java.toString(), jar, jvmOptions), dataDir, settings);
  }

  private static Launcher dedicated(String java, Path jar, List<String> jvmOptions) {
    List<String> program = command(java, jvmOptions);
    program.addAll(List.of("-jar", jar.toString()));
    return (log, arguments) ->
        DedicatedServerJvm.start(Stream.concat(program.stream(), arguments.stream()).toList(), log);
  }

  /**
   * Waits until the server first accepts messages.
   *
   * @throws IllegalStateException if the server exits or the timeout expires
   */
  public void awaitReady() {
    awaitReadyOr(() -> ports = freePorts());
  }

  /**
   * Restarts the server with the same directory and ports, after {@link #kill()} or {@link
   * #stop()}. Retries if another process has taken one of the ports.
   */
  public void restart() {
    jvm = launch();
    awaitReadyOr(() -> {});
  }

  /** Waits for readiness. If a port is in use, runs {@code ifTaken} and relaunches the server. */
  private void awaitReadyOr(Runnable ifTaken) {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (true) {
      try {
        readEndpoints();
        return;
      } catch (IllegalStateException e) {
        boolean taken = !jvm.isServerRunning() && logTail().contains(PORT_TAKEN);
        if (!taken || System.nanoTime() > deadline) {
          throw e;
        }
        ifTaken.run();
        jvm = launch();
      }
    }
  }

  /** Restarts the server with different settings, which also apply to later restarts. */
  public void restart(List<String> otherSettings) {
    settings = List.copyOf(otherSettings);
    restart();
  }

  /** Restarts the server from the jar of another release, which later restarts also use. */
  public void restart(Path otherJar) {
    launcher = dedicated(JAVA, otherJar, QUICK_JVM);
    restart();
  }

  /** Kills the server with SIGKILL and waits for the process to exit. */
  public void kill() {
    jvm.kill();
  }

  /** Stops the server gracefully, as SIGTERM does, and waits until it has stopped. */
  public void stop() {
    try {
      jvm.stop(STOP_TIMEOUT);
    } catch (IllegalStateException e) {
      throw new IllegalStateException(e.getMessage() + ":\n" + logTail(), e);
    }
  }

  /**
   * Suspends the process with SIGSTOP. Its connections stay open.
   *
   * @throws IllegalStateException if the server has already stopped
   */
  public void pause() {
    requireAlive();
    ProcessSignals.pause(jvm.process().pid());
  }

  /**
   * Resumes the process with SIGCONT.
   *
   * @throws IllegalStateException if the server has already stopped
   */
  public void resume() {
    requireAlive();
    ProcessSignals.resume(jvm.process().pid());
  }

  private void requireAlive() {
    if (!jvm.isServerRunning()) {
      throw new IllegalStateException("the server has exited unexpectedly:\n" + logTail());
    }
  }

  public long pid() {
    return jvm.process().pid();
  }

  /** Whether the server is still running. */
  public boolean isAlive() {
    return jvm.isServerRunning();
  }

  public int exitCode() {
    return jvm.process().exitValue();
  }

  public Duration cpuTime() {
    return jvm.process().info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Returns the name server address for clients. */
  public String nameServer() {
    return "127.0.0.1:" + ports.nameServer();
  }

  /** Returns the broker's remoting address. */
  public String remoting() {
    return "127.0.0.1:" + ports.remoting();
  }

  /** Returns the address for gRPC clients. */
  public String grpc() {
    return "127.0.0.1:" + ports.grpc();
  }

  /**
   * Returns the address of a listener that the server reported at startup.
   *
   * @param role for example {@code httpMessages}
   */
  public String endpoint(String role) {
    try {
      return "127.0.0.1:" + port(Files.readString(endpoints()), role);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Base URL of the admin API. */
  public String http() {
    return "http://127.0.0.1:" + ports.http();
  }

  /**
   * Sends a test control command to a server started with {@link #startControlled}: to advance the
   * clock, inject request failures or report held messages. The server's class {@code TestServers}
   * describes the commands.
   *
   * @return the lines of the response
   */
  public List<String> sendCommand(String... words) {
    return jvm.sendCommand(List.of(words));
  }

  /**
   * Returns the body of the health endpoint regardless of status, or the reason why the request
   * failed.
   */
  public String health() {
    return get("/actuator/health");
  }

  /**
   * Returns the body of a GET response regardless of status, or the reason why the request failed.
   */
  public String get(String path) {
    return request("GET", path, "");
  }

  /** Sends a request with a JSON body, and returns the response as {@link #get} does. */
  public String request(String method, String path, String json) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(http() + path))
            .timeout(Duration.ofSeconds(20))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    } catch (IOException e) {
      return "unreachable: " + e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Returns the file with all of the server's output. */
  public Path log() {
    return log;
  }

  public String logTail() {
    try {
      List<String> lines = Files.readAllLines(log);
      int from = Math.max(0, lines.size() - LOG_TAIL_LINES);
      return String.join("\n", lines.subList(from, lines.size()));
    } catch (IOException e) {
      return "no log: " + e;
    }
  }

  @Override
  public void close() {
    jvm.release();
  }

  /** Stops the server and its JVM gracefully. */
  void end() {
    jvm.end(EXIT_TIMEOUT);
  }

  private ServerJvm launch() {
    try {
      Files.createDirectories(dataDir);
      Files.deleteIfExists(endpoints());
      return launcher.launch(log, arguments());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> command(String java, List<String> options) {
    List<String> command = new ArrayList<>();
    command.add(java);
    command.addAll(options);
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    return command;
  }

  private List<String> arguments() {
    List<String> arguments = new ArrayList<>();
    arguments.add("--escrowmq.data-dir=" + dataDir);
    arguments.add("--escrowmq.remoting.name-server-port=" + ports.nameServer());
    arguments.add("--escrowmq.remoting.port=" + ports.remoting());
    arguments.add("--escrowmq.grpc.port=" + ports.grpc());
    arguments.add("--server.port=" + ports.http());
    if (settings.stream().noneMatch(it -> it.startsWith("--escrowmq.mqtt."))) {
      // MQTT would bind its default port, which other servers on this machine may need.
      arguments.add("--escrowmq.mqtt.enabled=false");
    }
    arguments.addAll(settings);
    return arguments;
  }

  private Path endpoints() {
    return dataDir.resolve("endpoints.json");
  }

  /**
   * Waits for the endpoints file, which the server writes when it is ready, and reads the ports.
   */
  private void readEndpoints() {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    try {
      while (!Files.exists(endpoints())) {
        if (jvm.endsWithin(POLL_INTERVAL)) {
          throw new IllegalStateException("the server exited during startup:\n" + logTail());
        }
        if (System.nanoTime() > deadline) {
          throw new IllegalStateException(
              "the server was not ready within " + START_TIMEOUT + ":\n" + logTail());
        }
      }
      String json = Files.readString(endpoints());
      ports =
          new Ports(
              port(json, "nameServer"),
              // A clustered server has changing ports per shard instead of these two; use 0.
              json.contains("\"remoting\"") ? port(json, "remoting") : 0,
              json.contains("\"grpc\"") ? port(json, "grpc") : 0,
              port(json, "http"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int port(String json, String role) {
    Matcher matcher = Pattern.compile("\"" + role + "\"\\s*:\\s*\"[^\"]*:(\\d+)\"").matcher(json);
    if (!matcher.find()) {
      throw new IllegalStateException("no " + role + " in " + json);
    }
    return Integer.parseInt(matcher.group(1));
  }
}
