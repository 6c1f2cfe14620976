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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Runs one server on each of the {@link Machines}. The servers replicate three shards. */
final class MachineServers implements AutoCloseable {

  private static final int NAME_SERVER_PORT = 9876;
  private static final int HTTP_PORT = 8080;
  private static final long AWAIT_TIMEOUT_SECONDS = 90;
  private static final Duration ANSWER = Duration.ofSeconds(2);

  /**
   * The timeout of a drain, which waits for clients to learn the new routes before it moves each
   * shard.
   */
  private static final Duration GOING_AWAY = Duration.ofMinutes(4);

  private static final Pattern SERVED =
      Pattern.compile("\"shard\":(\\d+),\"broker\":\"[^\"]+\",\"server\":\"([^\"]+)\"");
  private static final Pattern SELF = Pattern.compile("\\],\"server\":\"([^\"]+)\",\"drained\"");

  private final Machines machines;
  private final Path jar;
  private final Process[] running = new Process[Machines.COUNT];
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(ANSWER).build();

  MachineServers(Machines machines, Path jar) {
    this.machines = machines;
    this.jar = jar;
  }

  /**
   * Creates the AOT class cache with a training run, so that servers start as fast as installed
   * ones.
   */
  void rehearse() throws IOException, InterruptedException {
    List<String> java = java("-XX:AOTCacheOutput=" + startCache());
    java.add("rehearsal");
    java.add("--escrowmq.data-dir=" + startCache().resolveSibling("rehearsal"));
    java.add("--escrowmq.remoting.name-server-port=0");
    java.add("--escrowmq.remoting.port=0");
    java.add("--server.port=0");
    Path log = startCache().resolveSibling("rehearsal.log");
    Process rehearsal =
        new ProcessBuilder(java).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    boolean ended = rehearsal.waitFor(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    if (!ended || rehearsal.exitValue() != 0 || !Files.exists(startCache())) {
      rehearsal.destroyForcibly();
      throw new IllegalStateException("no cache for fast starts; see " + log);
    }
  }

  private Path startCache() {
    return machines.authority().resolveSibling("start.aot");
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

  /** Starts the server on the machine, without waiting until it is ready. */
  void start(int machine) {
    List<String> java = java("-XX:AOTCache=" + startCache());
    settings(machine).forEach(setting -> java.add("--escrowmq." + setting));
    try {
      running[machine] =
          new ProcessBuilder(Machines.on(machine, java))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log(machine).toFile()))
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<String> settings(int machine) {
    return List.of(
        "data-dir=" + data(machine),
        "advertised-address=" + Machines.address(machine),
        "bind-address=0.0.0.0",
        "allow-insecure-bind=true",
        "topics.auto-create=true",
        "remoting.name-server-port=" + NAME_SERVER_PORT,
        "cluster.shards=" + Machines.COUNT,
        "storage.type=raft",
        "storage.raft.members="
            + Machines.all().stream()
                .map(it -> Machines.address(it) + ":9870")
                .collect(Collectors.joining(",")),
        "storage.raft.tls-certificate=" + machines.certificate(machine, "pem"),
        "storage.raft.tls-key=" + machines.certificate(machine, "key"),
        "storage.raft.tls-authority=" + machines.authority(),
        "storage.raft.ring-bytes=8MB",
        "storage.raft.segment-bytes=64MB",
        "transactions.check-first=2s",
        "transactions.check-interval=2s",
        "transactions.check-max=100000");
  }

  private Path data(int machine) {
    return machines.folderOf(machine).resolve("data");
  }

  Path log(int machine) {
    return machines.folderOf(machine).resolveSibling("server-" + machine + ".log");
  }

  void signal(int machine, String signal) throws IOException, InterruptedException {
    String pid = Long.toString(running[machine].pid());
    int _ = new ProcessBuilder("kill", "-" + signal, pid).start().waitFor();
  }

  void kill(int machine) throws InterruptedException {
    int _ = running[machine].destroyForcibly().waitFor();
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
    return Machines.all().stream()
        .map(it -> Machines.address(it) + ":" + NAME_SERVER_PORT)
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
    String status = status(machine).orElse("");
    Matcher self = SELF.matcher(status);
    if (!self.find()) {
      return List.of();
    }
    return SERVED
        .matcher(status)
        .results()
        .filter(shard -> shard.group(2).equals(self.group(1)))
        .map(shard -> Integer.valueOf(shard.group(1)))
        .toList();
  }

  private Optional<String> status(int machine) {
    return ask(machine, "GET", "/api/v1/cluster/status", "");
  }

  /** Sends a REST request, and returns the response, or empty if none arrives in time. */
  Optional<String> ask(int machine, String method, String path, String json) {
    URI address = URI.create("http://" + Machines.address(machine) + ":" + HTTP_PORT + path);
    HttpRequest request =
        HttpRequest.newBuilder(address)
            .timeout(ANSWER)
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
