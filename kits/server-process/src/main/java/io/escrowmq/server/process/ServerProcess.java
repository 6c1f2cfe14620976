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

/**
 * An EscrowMQ server in another JVM. The first start takes free ports; later starts reuse them, so
 * that clients find the server again. Not thread-safe.
 */
public final class ServerProcess implements AutoCloseable {

  private static final Duration START_DEADLINE = Duration.ofMinutes(3);
  private static final Duration STOP_DEADLINE = Duration.ofMinutes(2);

  /** A JVM that was told to makes its class cache then: minutes if others build beside it. */
  private static final Duration END_DEADLINE = Duration.ofMinutes(4);

  private static final Duration LOOK = Duration.ofMillis(5);
  private static final int LOG_TAIL_LINES = 40;
  private static final int LOWEST_PORT = 10_000;
  private static final int HIGHEST_PORT = 32_000;

  /** What the server says then; see {@code StartFailure}. */
  private static final String PORT_TAKEN = "A port is taken";

  /**
   * Little memory to touch for the first time: a young generation and a ring of the commitlog that
   * are small save a sixth of a start. A setting of the caller's outweighs the property.
   */
  private static final List<String> QUICK_JVM =
      List.of(
          "-Xmx768m",
          "-Xmn32m",
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          // What frameworks keep of servers that have ended.
          "-XX:SoftRefLRUPolicyMSPerMB=10",
          "-Descrowmq.storage.commitlog.ring-bytes=8MB");

  /** How the server gets a JVM: its log, then its arguments. */
  private interface Launcher {
    ServerJvm launch(Path log, List<String> arguments);
  }

  private final boolean hasMqtt;
  private final Launcher launcher;
  private final Path dataDir;
  private final Path log;
  private List<String> settings;
  private final HttpClient http =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
  private Ports ports;
  private ServerJvm jvm;

  private ServerProcess(Path jar, Launcher launcher, Path dataDir, List<String> settings) {
    this.hasMqtt = ServerJava.hasMqtt(jar);
    this.launcher = launcher;
    this.dataDir = dataDir.toAbsolutePath();
    this.log = this.dataDir.resolveSibling(this.dataDir.getFileName() + ".log");
    this.settings = List.copyOf(settings);
    this.ports = freePorts();
    this.jvm = launch();
  }

  private record Ports(int nameServer, int remoting, int grpc, int http) {}

  /** A server of a cluster has a port for each shard, so that one cannot be chosen for it. */
  private Ports freePorts() {
    boolean cluster = settings.stream().anyMatch(it -> it.startsWith("--escrowmq.cluster."));
    return new Ports(freePort(), cluster ? 0 : freePort(), cluster ? 0 : freePort(), freePort());
  }

  /**
   * A port that systems do not give to outgoing connections. Of one that they do, a client that
   * tries to reach a stopped server may get the number for its own end: it is then connected with
   * itself, and keeps the port for as long as it lives.
   */
  static int freePort() {
    int port = ThreadLocalRandom.current().nextInt(LOWEST_PORT, HIGHEST_PORT);
    while (!isFree(port)) {
      port = ThreadLocalRandom.current().nextInt(LOWEST_PORT, HIGHEST_PORT);
    }
    return port;
  }

  private static boolean isFree(int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  /**
   * The jar that tests are about, which the system property {@code escrowmq.server.jar} names.
   *
   * @throws IllegalStateException if there is none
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
   * A new folder for the data of a server, under {@code target/servers}; its log will be beside it.
   *
   * @param purpose begins its name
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
   * Starts the {@link #jar} that tests are about as {@link #startQuickly} does.
   *
   * @param settings further arguments such as {@code --escrowmq.topics.auto-create=true}
   */
  public static ServerProcess start(Path dataDir, String... settings) {
    return startQuickly(jar(), dataDir, List.of(settings));
  }

  /**
   * Starts a jar with a small JVM that is there soon and not fast for long, as tests want it, and
   * waits until it accepts messages. The JVM of a server that was stopped before is used again,
   * unless somebody asked for its process number.
   */
  public static ServerProcess startQuickly(Path jar, Path dataDir, List<String> settings) {
    return startWarm(jar, dataDir, quickOptions(jar), settings, false);
  }

  /** The same, and the server takes the orders of a test, see {@link #order}. */
  public static ServerProcess startRuled(Path jar, Path dataDir, List<String> settings) {
    return startWarm(jar, dataDir, quickOptions(jar), settings, true);
  }

  private static List<String> quickOptions(Path jar) {
    List<String> options = new ArrayList<>(QUICK_JVM);
    options.add(StartCache.option(jar, QUICK_JVM));
    return options;
  }

  /** In a JVM with these options that has run a server before, if there is one. */
  static ServerProcess startWarm(
      Path jar, Path dataDir, List<String> jvmOptions, List<String> settings, boolean ruled) {
    List<String> java = command(ServerJava.program(), jvmOptions);
    ServerProcess server =
        new ServerProcess(
            jar,
            (log, arguments) -> WarmJvm.start(java, jar, log, arguments, ruled),
            dataDir,
            settings);
    server.awaitReady();
    return server;
  }

  /** Starts a jar with JVM options of the caller's choice and waits until it accepts messages. */
  public static ServerProcess start(
      Path jar, Path dataDir, List<String> jvmOptions, List<String> settings) {
    ServerProcess server =
        launch(Path.of(ServerJava.program()), jar, dataDir, jvmOptions, settings);
    server.awaitReady();
    return server;
  }

  /**
   * The same with a {@code java} command of the caller's choice, and without waiting: servers that
   * wait for each other are launched one after the other, and then {@link #awaitReady awaited}.
   */
  public static ServerProcess launch(
      Path java, Path jar, Path dataDir, List<String> jvmOptions, List<String> settings) {
    List<String> program = command(java.toString(), jvmOptions);
    program.addAll(List.of("-jar", jar.toString()));
    return new ServerProcess(
        jar,
        (log, arguments) -> {
          List<String> command = new ArrayList<>(program);
          command.addAll(arguments);
          return OwnJvm.start(command, log);
        },
        dataDir,
        settings);
  }

  /**
   * Waits until it accepts messages for the first time.
   *
   * @throws IllegalStateException if it ends before, or takes too long
   */
  public void awaitReady() {
    awaitReadyOr(() -> ports = freePorts());
  }

  /**
   * Starts again on the same directory and ports, after {@link #kill()} or {@link #stop()}. If
   * somebody else took one of its ports meanwhile, it starts once more.
   */
  public void restart() {
    jvm = launch();
    awaitReadyOr(() -> {});
  }

  /** Starts once more, after the action, whenever a port turns out to be taken. */
  private void awaitReadyOr(Runnable ifTaken) {
    long deadline = System.nanoTime() + START_DEADLINE.toNanos();
    while (true) {
      try {
        readEndpoints();
        return;
      } catch (IllegalStateException e) {
        boolean taken = !jvm.serves() && logTail().contains(PORT_TAKEN);
        if (!taken || System.nanoTime() > deadline) {
          throw e;
        }
        ifTaken.run();
        jvm = launch();
      }
    }
  }

  /** The same with other settings from now on. */
  public void restart(List<String> otherSettings) {
    settings = List.copyOf(otherSettings);
    restart();
  }

  /** SIGKILL; returns when the process is gone. */
  public void kill() {
    jvm.kill();
  }

  /** Stops it as SIGTERM does; returns when the server is gone. */
  public void stop() {
    try {
      jvm.stop(STOP_DEADLINE);
    } catch (IllegalStateException e) {
      throw new IllegalStateException(e.getMessage() + ":\n" + logTail(), e);
    }
  }

  /**
   * SIGSTOP: the process stands still, its connections stay open.
   *
   * @throws IllegalStateException if it has ended by itself
   */
  public void pause() {
    requireAlive();
    Signals.pause(jvm.process().pid());
  }

  /**
   * SIGCONT: it goes on as if nothing had happened.
   *
   * @throws IllegalStateException if it has ended by itself
   */
  public void resume() {
    requireAlive();
    Signals.resume(jvm.process().pid());
  }

  private void requireAlive() {
    if (!jvm.serves()) {
      throw new IllegalStateException("the server has ended by itself:\n" + logTail());
    }
  }

  public long pid() {
    return jvm.process().pid();
  }

  /** False after the server has ended. */
  public boolean isAlive() {
    return jvm.serves();
  }

  public int exitCode() {
    return jvm.process().exitValue();
  }

  public Duration cpuTime() {
    return jvm.process().info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** What clients are configured with. */
  public String nameServer() {
    return "127.0.0.1:" + ports.nameServer();
  }

  /** Where messages are sent to. */
  public String remoting() {
    return "127.0.0.1:" + ports.remoting();
  }

  /** Where gRPC clients connect to. */
  public String grpc() {
    return "127.0.0.1:" + ports.grpc();
  }

  /**
   * Where a listener is that the server has told of at its start.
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
   * Gives a server of {@link #startRuled} an order of a test: to let time pass, to make requests
   * fail, to tell what it holds. The server's class {@code TestServers} describes them.
   *
   * @return the lines of the answer
   */
  public List<String> order(String... words) {
    return jvm.order(List.of(words));
  }

  /** Body of the health page, whatever its status; why it could not be read if it could not. */
  public String health() {
    return get("/actuator/health");
  }

  /** Body of a page, whatever its status; why it could not be read if it could not. */
  public String get(String path) {
    return ask("GET", path, "");
  }

  /** Body of the answer to a request with a JSON body, as {@link #get} gives it. */
  public String ask(String method, String path, String json) {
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

  /** The file that has all that the server printed. */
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

  /** Ends the JVM too, gracefully. */
  void end() {
    jvm.end(END_DEADLINE);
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
    if (hasMqtt && settings.stream().noneMatch(it -> it.startsWith("--escrowmq.mqtt."))) {
      // It would take its usual port, which other servers of this machine may want.
      arguments.add("--escrowmq.mqtt.enabled=false");
    }
    arguments.addAll(settings);
    return arguments;
  }

  private Path endpoints() {
    return dataDir.resolve("endpoints.json");
  }

  /** When the server has written them, it is ready. */
  private void readEndpoints() {
    long deadline = System.nanoTime() + START_DEADLINE.toNanos();
    try {
      while (!Files.exists(endpoints())) {
        if (jvm.endsWithin(LOOK)) {
          throw new IllegalStateException("the server ended at its start:\n" + logTail());
        }
        if (System.nanoTime() > deadline) {
          throw new IllegalStateException(
              "the server was not ready within " + START_DEADLINE + ":\n" + logTail());
        }
      }
      String json = Files.readString(endpoints());
      ports =
          new Ports(
              port(json, "nameServer"),
              // A server of a cluster has a port per shard, other ones after each start.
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
