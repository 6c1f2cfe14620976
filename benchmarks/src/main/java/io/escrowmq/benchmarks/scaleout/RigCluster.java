package io.escrowmq.benchmarks.scaleout;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The servers of one cluster, on any engine. */
final class RigCluster implements AutoCloseable {

  private static final Duration HEALTHY_TIMEOUT = Duration.ofMinutes(5);

  private final List<RigServer> servers = new ArrayList<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Starts a server in a machine's {@link PortBlock}, and does not wait for it. */
  void launch(Path home, int machine, List<String> settings) throws IOException {
    servers.add(RigServer.launch(home, new PortBlock(machine), settings, http));
  }

  List<RigServer> servers() {
    return List.copyOf(servers);
  }

  /** Returns the server that gets the administrative requests. */
  RigServer first() {
    return servers.getFirst();
  }

  /** Returns the address list for clients. */
  String nameServers() {
    return servers.stream().map(RigServer::nameServer).collect(Collectors.joining(";"));
  }

  long cpuNanos() {
    return servers.stream()
        .mapToLong(server -> BenchmarkProcesses.cpuNanos(server.process().toHandle()))
        .sum();
  }

  /** Creates a topic with one queue on each shard. */
  void createTopic(String topic) throws IOException, InterruptedException {
    JsonNode _ = first().post("topics", "{\"name\":\"" + topic + "\",\"queues\":1}");
  }

  /** See {@link ClusterProcesses#serversOfShards}. */
  List<String> serversOfShards() throws IOException, InterruptedException {
    return serversIn(first().get("cluster/status"));
  }

  /** See {@link ClusterProcesses#awaitHealthy}. */
  void awaitHealthy() throws IOException, InterruptedException {
    String problem = ServerPoller.poll(HEALTHY_TIMEOUT, this::problem, String::isEmpty);
    if (!problem.isEmpty()) {
      throw new IllegalStateException(
          "the cluster was not healthy within %s s: %s"
              .formatted(HEALTHY_TIMEOUT.toSeconds(), problem));
    }
  }

  /** Returns the reason why the cluster is not healthy yet, or an empty string. */
  private String problem() throws IOException, InterruptedException {
    if (servers.stream().filter(RigServer::isReady).count() < servers.size()) {
      return "a server is still starting";
    }
    JsonNode status = first().get("cluster/status");
    boolean healthy = status.path("well").asBoolean() && !serversIn(status).contains("");
    return healthy ? "" : status.toString();
  }

  private static List<String> serversIn(JsonNode status) {
    return status.path("shards").valueStream().map(it -> it.path("server").asString()).toList();
  }

  @Override
  public void close() {
    servers.forEach(RigServer::kill);
    http.close();
  }
}
