package io.escrowmq.benchmarks.scaleout;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ServerFlags;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * An EscrowMQ server whose ports are all in one {@link PortBlock}. {@code ServerProcess} does not
 * fit, because it gives each shard a random port, which no budget would cover.
 */
record RigServer(Process process, PortBlock ports, Path data, HttpClient http) {

  /** The optimizing compilers of nine new JVMs would occupy two cores for longer than a run. */
  static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

  /** The index of the port for the other members. */
  static final int MEMBER_PORT = 0;

  private static final int NAME_SERVER_PORT = 1;
  private static final int REST_PORT = 2;
  private static final int FIRST_SHARD_PORT = 10;
  private static final int SERVICE_UNAVAILABLE = 503;
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(10);

  /** Starts a server, and does not wait for it. */
  static RigServer launch(Path home, PortBlock ports, List<String> settings, HttpClient http)
      throws IOException {
    String name = "server-" + ports.machine();
    Path data = Files.createDirectories(home.resolve(name));
    Path jar = BenchmarkSetup.serverJar();
    List<String> command = new ArrayList<>(List.of(BenchmarkProcesses.jdkTool("java")));
    command.addAll(ServerFlags.withClassCache(jar));
    command.addAll(
        List.of(
            QUICK_COMPILER,
            "-XX:+UseSerialGC",
            // Heartbeats wait for about a second on a saturated link. As system properties, these
            // two settings yield to those of --set.
            "-Descrowmq.storage.raft.election-timeout=5s",
            "-Descrowmq.cluster.lease=30s",
            "-jar",
            jar.toString(),
            "--escrowmq.data-dir=" + data,
            "--escrowmq.cluster.server-name=" + name,
            "--server.port=" + ports.port(REST_PORT),
            "--escrowmq.remoting.name-server-port=" + ports.port(NAME_SERVER_PORT),
            "--escrowmq.remoting.port=" + ports.port(FIRST_SHARD_PORT),
            "--escrowmq.remoting.vip-port=false",
            "--escrowmq.grpc.enabled=false",
            "--escrowmq.http.enabled=false",
            "--escrowmq.mqtt.enabled=false"));
    command.addAll(settings);
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(home.resolve(name + ".log").toFile())
            .start();
    return new RigServer(process, ports, data, http);
  }

  String nameServer() {
    return ports.address(NAME_SERVER_PORT);
  }

  /**
   * Returns whether the server has finished starting.
   *
   * @throws IllegalStateException if the server has exited
   */
  boolean isReady() {
    if (!process.isAlive()) {
      throw new IllegalStateException("a server has exited; see " + data + ".log");
    }
    return Files.exists(data.resolve("endpoints.json"));
  }

  JsonNode get(String path) throws IOException, InterruptedException {
    return call("GET", path, "");
  }

  JsonNode post(String path, String json) throws IOException, InterruptedException {
    return call("POST", path, json);
  }

  JsonNode placement() throws IOException, InterruptedException {
    return get("cluster/placement");
  }

  /** Starts a change of the placement, and waits until all its moves have ended. */
  void changePlacement(String json) throws IOException, InterruptedException {
    long version =
        post("cluster/placement/changes", json).path("placement").path("version").asLong();
    Predicate<JsonNode> finished =
        report -> report.path("version").asLong() >= version && report.path("settled").asBoolean();
    JsonNode last = ServerPoller.poll(CHANGE_TIMEOUT, this::placement, finished);
    if (!finished.test(last)) {
      throw new IOException("the change " + json + " did not finish in time: " + last);
    }
  }

  private JsonNode call(String method, String path, String json)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + ports.address(REST_PORT) + "/api/v1/" + path))
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    // The API asks for a retry while a shard changes its server, as it does in a new cluster.
    HttpResponse<String> response =
        ServerPoller.poll(
            REQUEST_TIMEOUT,
            () -> http.send(request, HttpResponse.BodyHandlers.ofString()),
            it -> it.statusCode() != SERVICE_UNAVAILABLE);
    if (response.statusCode() / 100 != 2) {
      throw new IOException(method + " " + path + " was refused: " + response.body());
    }
    return JsonMapper.shared().readTree(response.body());
  }

  void kill() {
    Process _ = process.destroyForcibly().onExit().join();
  }
}
