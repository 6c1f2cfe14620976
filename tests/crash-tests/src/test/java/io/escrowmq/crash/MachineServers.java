package io.escrowmq.crash;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs replicating servers on the {@link Machines}. Servers 0 to 2 each have a machine and start
 * with three shards; servers 3 to 5 may join them on the same machines.
 */
final class MachineServers implements AutoCloseable {

  private static final int NAME_SERVER_PORT = 9876;
  private static final int BROKER_PORT = 10_911;
  private static final int HTTP_PORT = 8080;
  private static final int MEMBER_PORT = 9870;
  private static final int MAX_SERVERS = 2 * Machines.COUNT;
  private static final long AWAIT_TIMEOUT_SECONDS = 90;
  private static final long REHEARSAL_TIMEOUT_MINUTES = 10;
  private static final Duration ANSWER = Duration.ofSeconds(2);

  /**
   * The timeout of a drain, which waits for clients to learn the new routes before it moves each
   * shard.
   */
  private static final Duration GOING_AWAY = Duration.ofMinutes(4);

  private final Machines machines;
  private final Path jar;
  private final Process[] running = new Process[MAX_SERVERS];
  private final IntFunction<List<String>> moreSettings;
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(ANSWER).build();

  MachineServers(Machines machines, Path jar) {
    this(machines, jar, _ -> List.of());
  }

  /** {@code moreSettings} returns further settings of a server, without the prefix. */
  MachineServers(Machines machines, Path jar, IntFunction<List<String>> moreSettings) {
    this.moreSettings = moreSettings;
    this.machines = machines;
    this.jar = jar;
  }

  /**
   * Creates the AOT class cache with a training run, so that servers start as fast as installed
   * ones. Repeated runs on one jar can share the cache with {@code -Descrowmq.start-cache=FILE}.
   */
  void rehearse() throws IOException, InterruptedException {
    if (Files.exists(startCache())) {
      return;
    }
    List<String> java = java("-XX:AOTCacheOutput=" + startCache());
    java.add("rehearsal");
    java.add("--escrowmq.data-dir=" + machines.authority().resolveSibling("rehearsal"));
    java.add("--escrowmq.remoting.name-server-port=0");
    java.add("--escrowmq.remoting.port=0");
    java.add("--server.port=0");
    Path log = machines.authority().resolveSibling("rehearsal.log");
    Process rehearsal =
        new ProcessBuilder(java).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    boolean ended = rehearsal.waitFor(REHEARSAL_TIMEOUT_MINUTES, TimeUnit.MINUTES);
    if (!ended || rehearsal.exitValue() != 0 || !Files.exists(startCache())) {
      rehearsal.destroyForcibly();
      throw new IllegalStateException("no cache for fast starts; see " + log);
    }
  }

  private Path startCache() {
    return machines
        .authority()
        .resolveSibling(System.getProperty("escrowmq.start-cache", "start.aot"));
  }

  private List<String> java(String cache) {
    return new ArrayList<>(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx512m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            cache,
            "-jar",
            jar.toString()));
  }

  static int machineOf(int server) {
    return server % Machines.COUNT;
  }

  /** Returns the server's address in the list of members. */
  static String member(int server) {
    return Machines.address(machineOf(server)) + ":" + port(server, MEMBER_PORT);
  }

  static String adminUrl(int server) {
    return "http://" + Machines.address(machineOf(server)) + ":" + port(server, HTTP_PORT);
  }

  /** The second server of a machine uses higher ports. */
  private static int port(int server, int usual) {
    return usual + server / Machines.COUNT * 10_000;
  }

  /** Starts the server, without waiting until it is ready. */
  void start(int server) {
    List<String> java = java("-XX:AOTCache=" + startCache());
    java.add("--server.port=" + port(server, HTTP_PORT));
    Stream.concat(settings(server).stream(), moreSettings.apply(server).stream())
        .forEach(setting -> java.add("--escrowmq." + setting));
    try {
      running[server] =
          new ProcessBuilder(Machines.on(machineOf(server), java))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log(server).toFile()))
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the command line client, directed at the server. */
  ProcessBuilder commandLine(int server, List<String> arguments) {
    List<String> java = java("-XX:AOTCache=" + startCache());
    java.add("cli");
    java.addAll(arguments);
    java.addAll(List.of("--server", adminUrl(server)));
    return new ProcessBuilder(java).redirectErrorStream(true);
  }

  private List<String> settings(int server) {
    int machine = machineOf(server);
    return List.of(
        "data-dir=" + data(server),
        "advertised-address=" + Machines.address(machine),
        "bind-address=0.0.0.0",
        "allow-insecure-bind=true",
        "topics.auto-create=true",
        "remoting.name-server-port=" + port(server, NAME_SERVER_PORT),
        "remoting.port=" + port(server, BROKER_PORT),
        "cluster.shards=" + Machines.COUNT,
        "storage.type=raft",
        "storage.raft.members="
            + IntStream.range(0, server < Machines.COUNT ? Machines.COUNT : MAX_SERVERS)
                .mapToObj(MachineServers::member)
                .collect(Collectors.joining(",")),
        "storage.raft.address=" + member(server),
        "storage.raft.tls-certificate=" + machines.certificate(machine, "pem"),
        "storage.raft.tls-key=" + machines.certificate(machine, "key"),
        "storage.raft.tls-authority=" + machines.authority(),
        "storage.raft.ring-bytes=8MB",
        "storage.raft.segment-bytes=64MB",
        "transactions.check-first=2s",
        "transactions.check-interval=2s",
        "transactions.check-max=100000");
  }

  Path data(int server) {
    return machines.folderOf(machineOf(server)).resolve("data-" + server);
  }

  Path log(int server) {
    return machines.folderOf(0).resolveSibling("server-" + server + ".log");
  }

  void signal(int machine, String signal) throws IOException, InterruptedException {
    String pid = Long.toString(running[machine].pid());
    int _ = new ProcessBuilder("kill", "-" + signal, pid).start().waitFor();
  }

  void kill(int server) throws InterruptedException {
    int _ = running[server].destroyForcibly().waitFor();
  }

  /** Sends SIGKILL, and does not wait until the kernel has removed the process. */
  void signalKill(int server) {
    Process _ = running[server].destroyForcibly();
  }

  boolean isRunning(int server) {
    return running[server] != null && running[server].isAlive();
  }

  /**
   * Moves the server's shards to the other servers and then restarts it, as a rolling update does.
   */
  void restartGracefully(int machine) throws InterruptedException {
    Optional<String> _ = ask(machine, "POST", "/api/v1/cluster/drain", "");
    Awaitility.await("server " + machine + " to give its shards away")
        .atMost(GOING_AWAY)
        .until(() -> served(machine).isEmpty());
    running[machine].destroy();
    if (!running[machine].waitFor(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      kill(machine);
      throw new IllegalStateException("server " + machine + " did not stop; see " + log(machine));
    }
    start(machine);
  }

  /** Deletes all data of a stopped server. */
  void wipe(int machine) throws IOException {
    try (Stream<Path> files = Files.walk(data(machine))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  static String nameServers() {
    return nameServers(Machines.COUNT);
  }

  /** Returns the name server addresses of the first servers. */
  static String nameServers(int servers) {
    return IntStream.range(0, servers)
        .mapToObj(it -> Machines.address(machineOf(it)) + ":" + port(it, NAME_SERVER_PORT))
        .collect(Collectors.joining(";"));
  }

  /** Waits until every server reports a healthy cluster, in which any one member may be stopped. */
  void awaitWell(Duration patience) {
    Awaitility.await("all servers to be well")
        .atMost(patience)
        .pollInterval(Duration.ofMillis(500))
        .until(this::areWell);
  }

  private boolean areWell() {
    return Machines.all().stream()
        .allMatch(it -> status(it).filter(text -> text.startsWith("{\"well\":true")).isPresent());
  }

  /** Returns each server's view of the cluster, for failure messages. */
  String describe() {
    return Machines.all().stream()
        .map(it -> it + ": " + status(it).map(text -> text.split(",\"server\"", 2)[0]).orElse("-"))
        .collect(Collectors.joining("; "));
  }

  /** Returns the shards that the machine's server reports as its own. */
  List<Integer> served(int machine) {
    JsonNode status = JsonMapper.shared().readTree(status(machine).orElse("{}"));
    return status
        .path("shards")
        .valueStream()
        .filter(shard -> shard.path("server").equals(status.path("server")))
        .map(shard -> shard.path("shard").asInt())
        .toList();
  }

  private Optional<String> status(int machine) {
    return ask(machine, "GET", "/api/v1/cluster/status", "");
  }

  /** Sends a REST request, and returns the response, or empty if none arrives in time. */
  Optional<String> ask(int server, String method, String path, String json) {
    return ask(server, method, path, json, ANSWER);
  }

  Optional<String> ask(int server, String method, String path, String json, Duration timeout) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(adminUrl(server) + path))
            .timeout(timeout)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    try {
      return Optional.of(http.send(request, HttpResponse.BodyHandlers.ofString()).body());
    } catch (IOException e) {
      return Optional.empty(); // The server is down or cut off.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    for (Process server : running) {
      if (server != null) {
        server.destroyForcibly().onExit().join();
      }
    }
  }
}
