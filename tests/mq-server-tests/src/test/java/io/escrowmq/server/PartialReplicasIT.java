package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.commandline.CliRun;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.Step;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import java.io.IOException;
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
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Six servers with users, each of which stores half of the shards. */
@Tag("campaign")
final class PartialReplicasIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int SERVERS = 6;
  private static final int SHARDS = 6;
  private static final List<Integer> ALL = IntStream.range(0, SHARDS).boxed().toList();
  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Saga<String> GREETING =
      Saga.of("hello", String.class).step("greet", it -> it);

  @TempDir private Path directory;
  private final List<String> members = new ArrayList<>();
  private final Map<Integer, RunningServer> servers = new TreeMap<>();
  private final HttpClient http = HttpClient.newHttpClient();

  @AfterEach
  void stopServers() {
    stop(List.copyOf(servers.keySet()));
    http.close();
  }

  @Test
  void workWithoutShardZeroAndComeBackFromOneBackup() throws Exception {
    findPorts();
    Path site = directory.resolve("site");
    startAll(site);
    List<Integer> firstShard = ALL.stream().filter(it -> stores(site, it, 0)).toList();
    assertThat(firstShard).hasSize(3);
    int other = ALL.stream().filter(it -> !firstShard.contains(it)).findFirst().orElseThrow();

    call(other, "admin", "PUT", "/users/app", "{'secret':'app-secret','type':'SUPER'}");
    call(other, "admin", "POST", "/topics", "{'name':'orders','queues':1}");
    call(other, "admin", "POST", "/topics", "{'name':'greet','queues':1}");
    runSagas(other);
    sendToEach(other, ALL);
    List<Long> counts = counts(ALL);
    assertThat(counts).allMatch(it -> it > 0);
    String clusterId = clusterIdOf(SHARDS - 1);
    ALL.forEach(shard -> assertThat(clusterIdOf(shard)).isEqualTo(clusterId));
    Path backup = backUp(site, other);

    List<Integer> surviving =
        ALL.stream()
            .filter(shard -> firstShard.stream().filter(it -> stores(site, it, shard)).count() < 2)
            .toList();
    assertThat(surviving).isNotEmpty();
    stop(firstShard);
    List<Integer> others = List.copyOf(servers.keySet());
    stop(others);
    others.forEach(it -> start(site, it));
    awaitServed(surviving);
    call(other, "app", "GET", "/cluster", "");
    sendToEach(other, surviving);
    assertThat(clusterIdOf(surviving.getFirst())).isEqualTo(clusterId);
    call(other, "admin", "POST", "/backups", "{'to':'tuesday'}");
    assertThat(awaitBackup(other, "tuesday").toString())
        .contains("FAILED", "shard 0 has no usable replica");

    stop(others);
    String partial = "raft:" + data(site, other);
    CliRun copy =
        CliRun.of("storage", "copy", "--from", partial, "--to", "commitlog:" + data(site, 9));
    assertThat(copy.err()).contains("has no complete replica of the shards [0", "Restore a backup");

    Path restored = directory.resolve("restored");
    CliRun run =
        CliRun.of("restore", "--from", backup.toString(), "--to", "raft:" + data(restored, other));
    assertThat(run.code()).as(run.err()).isZero();
    startAll(restored);
    assertThat(counts(ALL)).isEqualTo(counts);
    assertFinished(0, "key-0");
    sendToEach(0, ALL);

    assertThat(ALL).allMatch(shard -> stores(restored, other, shard));
    change("{'kind':'REBALANCE','replicas':3}");
    eventually()
        .until(() -> ALL.stream().filter(shard -> stores(restored, other, shard)).count() == 3);
  }

  /** The steps of a Helm upgrade, in which all pods get the new settings before any command. */
  @Test
  void growFromThreeToSixAfterARollingRestartAndAreBackedUpMeanwhile() throws Exception {
    findPorts();
    Path site = directory.resolve("site");
    List<Integer> three = List.of(0, 1, 2);
    three.forEach(it -> start(site, it, 3, 3));
    awaitServed(three);
    call(0, "admin", "PUT", "/users/app", "{'secret':'app-secret','type':'SUPER'}");
    call(0, "admin", "POST", "/topics", "{'name':'orders','queues':1}");
    sendToEach(0, three);

    three.forEach(it -> start(site, 3 + it, SERVERS, 3));
    eventually()
        .alias("readiness")
        .until(() -> ALL.stream().allMatch(it -> cluster(it).health().canSend()));
    sendToEach(5, three);
    cluster(5).drain(true);
    eventually().alias("the drain of a server that is no member yet").until(cluster(5)::mayStop);
    cluster(5).drain(false);
    awaitHealthy(2); // the drain before a pod's stop waits for this
    stop(List.of(2));
    start(site, 2, SERVERS, 3);
    awaitServed(three);
    awaitHealthy(2);

    String added = String.join("','", members.subList(3, SERVERS));
    change("{'kind':'REBALANCE','members':['" + added + "']}");
    call(0, "admin", "POST", "/backups", "{'to':'moving','verify':true}");
    assertThat(awaitBackup(0, "moving").toString()).contains("FINISHED", "[0,1,2]");
    eventually()
        .until(() -> call(0, "admin", "GET", "/cluster/placement", "").path("settled").asBoolean());
    assertThat(counts(three)).containsExactly(2L, 2L, 2L);
  }

  private void awaitHealthy(int server) {
    eventually()
        .untilAsserted(() ->
            assertThat(call(server, "admin", "GET", "/cluster/status", "").path("troubles"))
                .isEmpty());
  }

  private void change(String change) throws Exception {
    call(0, "admin", "POST", "/cluster/placement/changes", change);
  }

  /** Sends all starts to one shard, which forwards most of them. */
  private void runSagas(int server) throws Exception {
    List<String> keys = IntStream.range(0, 12).mapToObj(it -> "key-" + it).toList();
    try (EscrowClient client = client(server)) {
      EscrowSagas sagas = new EscrowSagas(client, new TextJson());
      sagas.serve(
          Step.of("greet", String.class, String.class, (name, _) -> "hello " + name)
              .nothingToUndo()
              .outside());
      for (String key : keys) {
        new Wire(client)
            .sendTo(
                "escrowmq-1", Outgoing.to(Saga.TOPIC, GREETING.startOf(key, key, new TextJson())));
      }
      for (String key : keys) {
        assertThat(sagas.awaitEnd(GREETING, key, TIMEOUT)).isPresent();
      }
    }
    assertThat(
            call(server, "app", "GET", "/sagas?status=complete", "").findValuesAsString("broker"))
        .hasSize(keys.size())
        .anyMatch(it -> !it.equals("escrowmq-1"));
    assertFinished(server, keys.getFirst());
  }

  private void assertFinished(int server, String key) {
    eventually()
        .untilAsserted(() ->
            assertThat(
                    call(server, "app", "GET", "/lookup?key=" + key, "")
                        .path("sagas")
                        .findValuesAsString("status"))
                .containsExactly("COMPLETE"));
  }

  private void sendToEach(int server, List<Integer> shards) {
    try (EscrowClient client = client(server)) {
      for (int shard : shards) {
        new Wire(client).sendTo("escrowmq-" + shard, Outgoing.to(QUEUE.topic(), "paid"));
      }
    }
  }

  private Path backUp(Path site, int server) throws Exception {
    call(server, "admin", "POST", "/backups", "{'to':'monday','verify':true}");
    JsonNode backup = awaitBackup(server, "monday");
    assertThat(backup.path("state").asString()).as(backup.toString()).isEqualTo("FINISHED");
    assertThat(backup.path("shards").valueStream().map(JsonNode::asInt)).isEqualTo(ALL);
    return Path.of(data(site, server) + "-backups", "monday");
  }

  private JsonNode awaitBackup(int server, String name) {
    return eventually()
        .until(
            () -> call(server, "admin", "GET", "/backups/" + name, ""),
            it -> !it.path("state").asString().equals("RUNNING"));
  }

  private List<Long> counts(List<Integer> shards) {
    return shards.stream().map(it -> broker(it).offsets().bounds(QUEUE).max()).toList();
  }

  private String clusterIdOf(int shard) {
    return broker(shard).offsets().positions().identity().clusterId();
  }

  private MessageBroker broker(int shard) {
    return (MessageBroker)
        eventually()
            .until(
                () ->
                    servers.keySet().stream()
                        .flatMap(it -> cluster(it).localBroker("escrowmq-" + shard).stream())
                        .toList(),
                it -> it.size() == 1)
            .getFirst();
  }

  private void findPorts() throws IOException {
    while (members.size() < SERVERS) {
      try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        String member = "127.0.0.1:" + socket.getLocalPort();
        if (!members.contains(member)) {
          members.add(member);
        }
      }
    }
  }

  private void startAll(Path site) {
    IntStream.range(0, SERVERS).forEach(it -> start(site, it));
    awaitServed(ALL);
    eventually().until(() -> cluster(0).replicaTroubles(), List::isEmpty);
  }

  private void start(Path site, int server) {
    start(site, server, SERVERS, SHARDS);
  }

  private void start(Path site, int server, int listed, int shards) {
    servers.put(
        server,
        RunningServer.start(
            data(site, server),
            "--escrowmq.storage.type=raft",
            "--escrowmq.storage.raft.members=" + String.join(",", members.subList(0, listed)),
            "--escrowmq.storage.raft.address=" + members.get(server),
            "--escrowmq.cluster.shards=" + shards,
            "--escrowmq.cluster.zone=z" + server % 3,
            "--escrowmq.cluster.server-name=server-" + server,
            "--escrowmq.cluster.lease=30s",
            "--escrowmq.storage.raft.ring-bytes=8MB",
            "--escrowmq.shutdown-grace=1s",
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret"));
  }

  private void stop(List<Integer> stopped) {
    stopped.stream().map(servers::remove).toList().parallelStream().forEach(RunningServer::close);
  }

  private void awaitServed(List<Integer> shards) {
    for (int server : servers.keySet()) {
      eventually()
          .untilAsserted(() ->
              assertThat(cluster(server).shards())
                  .filteredOn(ShardState::isServed)
                  .map(ShardState::shard)
                  .containsAll(shards));
      eventually().until(() -> cluster(server).catalog().image().isActive());
    }
  }

  private static ConditionFactory eventually() {
    return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(250));
  }

  private static Path data(Path site, int server) {
    return site.resolve("server-" + server);
  }

  private static boolean stores(Path site, int server, int shard) {
    return Files.exists(data(site, server).resolve("raft/shard-" + shard + "/store"));
  }

  private ClusterServer cluster(int server) {
    return (ClusterServer) servers.get(server).context().getBean(NodeLifecycle.class).require();
  }

  private EscrowClient client(int server) {
    return EscrowClient.at(servers.get(server).nameServer())
        .user("app", "app-secret")
        .timeout(TIMEOUT)
        .start();
  }

  private JsonNode call(int server, String user, String method, String path, String body)
      throws Exception {
    String login =
        Base64.getEncoder().encodeToString((user + ":" + user + "-secret").getBytes(UTF_8));
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create(servers.get(server).url() + "/api/v1" + path))
                .header("Authorization", "Basic " + login)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    return new JsonMapper().readTree(response.body());
  }
}
