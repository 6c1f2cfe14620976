package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.MemberSettings;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.ShardedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Updates a cluster of a release, one member at a time and under load. Build the releases, and name
 * their {@code mq-server.jar}: the latest with {@code -Descrowmq.latest.jar}, the last one without
 * a shard map with {@code -Descrowmq.81264f81.jar}, the last one without a catalog with {@code
 * -Descrowmq.ab151b06.jar}, and one without record batches with {@code -Descrowmq.earlier.jar}.
 */
final class MixedVersionsIT {

  private static final String EARLIER_JAR = "escrowmq.earlier.jar";
  private static final String LATEST_JAR = "escrowmq.latest.jar";
  private static final String WITHOUT_MAP_JAR = "escrowmq.81264f81.jar";
  private static final String WITHOUT_CATALOG_JAR = "escrowmq.ab151b06.jar";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String CHANGES = "/api/v1/cluster/placement/changes";
  private static final String PLACEMENT = "/api/v1/cluster/placement";
  private static final String GROW = "{\"kind\":\"GROW\",\"shards\":4}";
  private static final long PAUSE_MS = 200;
  private static final int MESSAGES_PER_STEP = 200;

  @TempDir Path directory;

  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);

  @Test
  @Tag("campaign")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void anUpdateFromTheLatestReleaseLosesNothing() throws Exception {
    updateUnderMixedLoad(releaseJar(LATEST_JAR));
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void anUpdateFromTheLastReleaseWithoutACatalogLosesNothing() throws Exception {
    updateUnderMixedLoad(releaseJar(WITHOUT_CATALOG_JAR));
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 40, unit = TimeUnit.MINUTES)
  void aClusterCanGoBackUntilItsFirstShardMapAndThenGrowsWithItsMessages() throws Exception {
    Path release = releaseJar(WITHOUT_MAP_JAR);
    try (ReplicatedServers servers = ReplicatedServers.startRelease(release, directory)) {
      servers.awaitWell();
      servers.createTopics();
      try (MixedLoad singles = new MixedLoad(servers.nameServers(), ledger, 1, 2 * PAUSE_MS);
          BurstLoad bursts = new BurstLoad(servers.nameServers(), ledger, 5 * PAUSE_MS);
          VisibleLog live = new VisibleLog(servers.nameServers(), "live")) {
        singles.start();
        bursts.start();
        awaitProgress(bursts);
        int first = (servers.serverOf(0) + 1) % ReplicatedServers.MEMBERS;
        restart(servers, first, ServerProcess.jar(), bursts);
        assertGrowthIsRefused(servers.server(first)); // The release still serves shard 0.
        for (int member = 0; member < ReplicatedServers.MEMBERS; member++) {
          if (member != first) {
            restart(servers, member, ServerProcess.jar(), bursts);
          }
        }

        // A plan is no change, so it does not prevent the way back.
        assertThat(post(servers.server(0), PLACEMENT + "/plans", GROW).has("status")).isFalse();
        restart(servers, 2, release, bursts);
        assertGrowthIsRefused(servers.server(0));
        restart(servers, 2, ServerProcess.jar(), bursts);

        change(servers.server(2), GROW);
        assertThat(servers.server(2).get(PLACEMENT)).contains("\"broker\":\"escrowmq-3\"");
        assertReleaseDoesNotStart(servers, release);
        try (ServerProcess _ = addFourthServer(servers)) {
          awaitProgress(bursts);
          singles.stopSending();
          recount(servers, bursts, live);
        }
      }
    }
    assertThat(verdict.violations()).isEmpty();
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void aClusterOnADatabaseCanGoBackUntilItAddsASecondOne() throws IOException {
    Path release = releaseJar(WITHOUT_MAP_JAR);
    String addition = "{\"kind\":\"ADD_DATABASE\",\"database\":\"second\"}";
    try (DevPostgres postgres = DevPostgres.start();
        DevPostgres second = DevPostgres.start();
        ServerProcess server =
            ServerProcess.startQuickly(
                ServerProcess.jar(),
                directory.resolve("server"),
                ShardedCluster.onDatabase(postgres.url("mq"), 1).getFirst())) {
      sendAndRecount(server, List.of("new"));
      server.stop();
      server.restart(release);
      sendAndRecount(server, List.of("new", "release"));
      server.stop();
      server.restart(ServerProcess.jar());
      server.stop();
      List<String> both =
          new ArrayList<>(ShardedCluster.onDatabase(postgres.url("mq"), 1).getFirst());
      both.add("--escrowmq.storage.jdbc.databases.second.url=" + second.url("mq"));
      server.restart(both);
      change(server, addition);
      sendAndRecount(server, List.of("new", "release", "mapped"));

      server.stop();
      for (DevPostgres database : List.of(postgres, second)) {
        List<String> one = ShardedCluster.onDatabase(database.url("mq"), 1).getFirst();
        assertThatThrownBy(() ->
                ServerProcess.startQuickly(release, directory.resolve("release"), one).close())
            .hasMessageContaining("the tables have version 2");
      }
      server.restart();
      sendAndRecount(server, List.of("new", "release", "mapped", "refused"));
    }
  }

  /** Sends the last text to many keys, and reads all texts back with a new group. */
  private static void sendAndRecount(ServerProcess server, List<String> texts) {
    ShardedCluster.awaitShards(server, ShardedCluster.SHARDS, List.of());
    List<String> keys = IntStream.range(0, 20).mapToObj(it -> "key-" + it).toList();
    Queue<String> read = new ConcurrentLinkedQueue<>();
    try (EscrowClient client = EscrowClient.at(server.nameServer()).timeout(TIMEOUT).start()) {
      for (String key : keys) {
        var _ = client.send(Outgoing.to("orders", key + texts.getLast()).orderedBy(key));
      }
      client.listen(Listening.to("orders", "after-" + texts.getLast()), it -> read.add(it.text()));
      List<String> expected =
          keys.stream().flatMap(key -> texts.stream().map(it -> key + it)).toList();
      Awaitility.await("the recount")
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(read).hasSameElementsAs(expected));
    }
  }

  private static void restart(ReplicatedServers servers, int member, Path jar, BurstLoad load) {
    servers.server(member).stop();
    servers.server(member).restart(jar);
    servers.awaitWell();
    awaitProgress(load);
  }

  private static void assertGrowthIsRefused(ServerProcess server) {
    JsonNode refusal = post(server, CHANGES, GROW);
    assertThat(refusal.toString()).contains("older version", "Update all servers");
    assertThat(refusal.path("status").asInt(0)).as("%s", refusal).isBetween(400, 499);
    assertThat(server.get(PLACEMENT)).contains("\"mapped\":false");
  }

  /** The release must not open the files of a cluster with a shard map. */
  private static void assertReleaseDoesNotStart(ReplicatedServers servers, Path release) {
    ServerProcess member = servers.server(2);
    member.stop();
    assertThatThrownBy(() -> member.restart(release)).hasMessageContaining("exited during startup");
    member.restart(ServerProcess.jar());
    servers.awaitWell();
  }

  /** Moves replicas that the release has written to a new server. */
  private ServerProcess addFourthServer(ReplicatedServers servers) {
    String address = MemberSettings.freeAddress();
    String members =
        JsonMapper.shared()
            .readTree(servers.server(0).get(PLACEMENT))
            .required("members")
            .valueStream()
            .map(member -> member.required("member").asString() + ",")
            .collect(Collectors.joining());
    ServerProcess fourth =
        ServerProcess.start(
            ServerProcess.jar(),
            directory.resolve("server-3"),
            ReplicatedServers.JVM_OPTIONS,
            List.of(
                "--escrowmq.storage.type=raft",
                "--escrowmq.storage.raft.members=" + members + address,
                "--escrowmq.storage.raft.address=" + address,
                "--escrowmq.cluster.shards=3",
                "--escrowmq.cluster.server-name=server-3"));
    try {
      change(servers.server(0), "{\"kind\":\"REBALANCE\",\"members\":[\"" + address + "\"]}");
      assertThat(JsonMapper.shared().readTree(servers.server(0).get(PLACEMENT)).required("shards"))
          .filteredOn(shard -> shard.required("replicas").toString().contains(address))
          .hasSize(3);
      return fourth;
    } catch (RuntimeException | AssertionError e) {
      fourth.close();
      throw e;
    }
  }

  /** Starts a change of the placement, and waits for its end. */
  private static void change(ServerProcess server, String change) {
    JsonNode started = post(server, CHANGES, change);
    assertThat(started.has("placement")).as("%s", started).isTrue();
    long version = started.required("placement").required("version").asLong();
    Awaitility.await("the end of " + change)
        .atMost(TIMEOUT)
        .until(
            () -> JsonMapper.shared().readTree(server.get(PLACEMENT)),
            it -> it.path("version").asLong(0) >= version && it.path("settled").asBoolean(false));
  }

  /** Sends a request, and repeats it while the server asks for a retry. */
  private static JsonNode post(ServerProcess server, String path, String json) {
    return Awaitility.await("a response to " + json)
        .atMost(TIMEOUT)
        .until(
            () -> JsonMapper.shared().readTree(server.request("POST", path, json)),
            it -> it.path("status").asInt(0) != 503);
  }

  private void updateUnderMixedLoad(Path release) throws Exception {
    try (ReplicatedServers servers = ReplicatedServers.startRelease(release, directory)) {
      servers.awaitWell();
      servers.createTopics();
      try (MixedLoad singles = new MixedLoad(servers.nameServers(), ledger, 1, PAUSE_MS);
          BurstLoad bursts = new BurstLoad(servers.nameServers(), ledger, PAUSE_MS);
          VisibleLog live = new VisibleLog(servers.nameServers(), "live")) {
        singles.start();
        bursts.start();
        awaitProgress(bursts);
        updateAllButOne(servers, bursts);
        servers.awaitEachAtItsMember();
        awaitProgress(bursts);

        servers.server(2).kill();
        servers.server(2).restart(ServerProcess.jar());
        servers.awaitWell();
        awaitProgress(bursts);

        singles.stopSending();
        recount(servers, bursts, live);
      }
    }
    assertThat(verdict.violations()).isEmpty();
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void recordBatchesBeginAfterTheLastUpdateAndNothingIsLost() throws Exception {
    Path earlier = releaseJar(EARLIER_JAR);
    try (ReplicatedServers servers = ReplicatedServers.startRelease(earlier, directory)) {
      servers.awaitWell();
      servers.createTopics();
      try (BurstLoad load = new BurstLoad(servers.nameServers(), ledger, PAUSE_MS);
          VisibleLog live = new VisibleLog(servers.nameServers(), "live")) {
        load.start();
        awaitProgress(load);
        updateAllButOne(servers, load);
        assertThat(servers.status(0)).contains("\"written\":1");
        assertThat(live.readMore(MixedLoad.PLAIN)).isPositive();
        assertThat(live.batched()).isZero();

        servers.server(2).stop();
        awaitProgress(load);
        assertThat(servers.status(0)).contains("\"written\":1");
        servers.server(2).restart(ServerProcess.jar());
        await(servers, 0, "\"written\":2");
        servers.awaitWell();
        awaitProgress(load);

        returnToEarlierVersion(servers, earlier, load);
        recount(servers, load, live);
      }
    }
    assertThat(verdict.violations()).isEmpty();
  }

  /**
   * Members of both versions lead and follow, and one member of each version is restored from the
   * others.
   */
  private void updateAllButOne(ReplicatedServers servers, BurstLoad load) throws Exception {
    servers.server(0).stop();
    servers.server(0).restart(ServerProcess.jar());
    servers.awaitWell();
    awaitProgress(load);

    servers.server(1).kill();
    ReplicatedServers.wipe(directory, 1);
    servers.server(1).restart(ServerProcess.jar());
    servers.awaitWell();
    awaitProgress(load);

    servers.server(2).kill();
    servers.awaitServedWithout(2);
    awaitProgress(load);
    ReplicatedServers.wipe(directory, 2);
    servers.server(2).restart();
    servers.awaitWell();
    awaitProgress(load);
  }

  /** The member is refused with cause and remedy on both sides, until it is updated again. */
  private void returnToEarlierVersion(ReplicatedServers servers, Path earlier, BurstLoad load)
      throws Exception {
    ServerProcess member = servers.server(2);
    member.stop();
    ReplicatedServers.wipe(directory, 2);
    member.restart(earlier);
    await(servers, 0, "is refused: it runs an earlier version");
    Awaitility.await("the refused member to log the remedy")
        .atMost(TIMEOUT)
        .until(() -> Files.readString(member.log()).contains("Install the version of the other"));
    awaitProgress(load);
    assertThat(Files.readString(member.log())).doesNotContain("a damaged frame");

    member.stop();
    member.restart(ServerProcess.jar());
    servers.awaitWell();
    awaitProgress(load);
  }

  private void recount(ReplicatedServers servers, BurstLoad load, VisibleLog live)
      throws Exception {
    load.stopSending();
    verdict.settle(live);
    verdict.checkAgainstLedger(live);
    verdict.checkReread(servers.nameServers(), live);
    load.violations(live).forEach(verdict::add);
    System.out.printf("mixed versions: %s; %d batched%n", ledger.summary(), live.batched());
  }

  private static void await(ReplicatedServers servers, int member, String status) {
    Awaitility.await(status).atMost(TIMEOUT).until(() -> servers.status(member).contains(status));
  }

  private static void awaitProgress(BurstLoad load) {
    long before = load.acknowledged();
    Awaitility.await("sends to be acknowledged")
        .atMost(TIMEOUT)
        .until(() -> load.acknowledged() > before + MESSAGES_PER_STEP);
  }

  private static Path releaseJar(String property) {
    String jar = System.getProperty(property, "");
    if (jar.isEmpty()) {
      System.out.println("left out: MixedVersionsIT needs -D" + property);
    }
    assumeTrue(!jar.isEmpty(), "it needs the server of an earlier release");
    return Path.of(jar).toAbsolutePath();
  }
}
