package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands of the manual's page on scaling out, on real servers in three zones. */
@Tag("campaign")
final class ScaleOutCommandsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private final List<RunningServer> servers = new ArrayList<>();
  private List<String> members = List.of();
  private List<String> zones = List.of();

  @AfterEach
  void stop() {
    servers.parallelStream().forEach(RunningServer::close);
  }

  private RunningServer start(int server, int listed) {
    return RunningServer.start(
        directory.resolve("s" + server),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + String.join(",", members.subList(0, listed)),
        "--escrowmq.storage.raft.address=" + members.get(server),
        "--escrowmq.cluster.shards=2",
        "--escrowmq.cluster.zone=" + zones.get(server),
        "--escrowmq.cluster.server-name=s" + server);
  }

  private CliRun mq(int server, String command) {
    return CliRun.of((command + " --server=" + servers.get(server).url()).split(" ", -1));
  }

  private void awaitWell(int server) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> assertThat(mq(server, "cluster status").out()).contains("All is well"));
  }

  /** Starts a cluster of three, and then a fourth server that waits to be added. */
  private void startServers(String... zoneOfEach) throws IOException {
    zones = List.of(zoneOfEach);
    members = MemberServersIT.freeAddresses(zones.size());
    IntStream.range(0, 3)
        .mapToObj(
            it -> CompletableFuture.supplyAsync(() -> start(it, 3), Thread::startVirtualThread))
        .toList()
        .forEach(started -> servers.add(started.join()));
    awaitWell(1);
    servers.add(start(3, 4));
  }

  @Test
  void aThirdZoneMakesAMajorityInOneZoneAFinding() throws IOException {
    startServers("east", "east", "north", "west");
    assertThat(mq(0, "cluster grow --shards 3 --yes").err()).doesNotContain("mq:");
    awaitWell(0);

    assertThat(mq(0, "cluster member add " + members.get(3)).out()).contains("without replicas");

    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(mq(3, "finding list --json").out())
                .containsOnlyOnce("Zone east has the majority of the replicas of shards 0, 1, 2")
                .doesNotContain("STORE_FAILING"));
    CliRun status = mq(3, "cluster status");
    assertThat(status.out()).contains("Warning: zone east", "Any one server may be stopped.");
    assertThat(status.code()).isZero();
  }

  @Test
  void aGrownClusterOfThreeReplacesAServerAsAnyOtherDoes() throws IOException {
    startServers("east", "north", "west", "west");
    assertThat(mq(0, "cluster grow --shards 3 --yes").err()).doesNotContain("mq:");
    awaitWell(0);

    CliRun removed = mq(0, "cluster member delete --yes " + members.get(2));

    assertThat(removed.out()).as(removed.err()).contains("is no longer a member");
    assertThat(mq(0, "cluster status").out()).contains("has two replicas", "member add");

    CliRun added = mq(0, "cluster member add " + members.get(3));

    assertThat(added.out()).as(added.err()).contains("has caught up");
    awaitWell(3);
    assertThat(mq(3, "cluster status").out())
        .containsPattern(members.get(3) + " +s3\\S* +west +3 ");
  }

  @Test
  void aServerIsAddedAndTheServerOfTheCommandIsRemoved() throws IOException {
    startServers("east", "north", "west", "east");

    CliRun added = mq(1, "cluster rebalance --yes --add " + members.get(3));

    assertThat(added.code()).as(added.err()).isZero();
    assertThat(added.out()).contains("1 move", "The replicas are balanced.");
    awaitWell(1);
    assertThat(mq(1, "cluster member delete --yes " + members.get(2)).err())
        .contains("would lose the zone west");

    CliRun removed = mq(0, "cluster member delete --yes --reason retired " + members.getFirst());

    assertThat(removed.code()).as(removed.err()).isZero();
    assertThat(removed.out()).contains("is no longer a member");
    awaitWell(3);
    assertThat(mq(3, "cluster status").out())
        .containsPattern(members.get(3) + " +s3\\S* +east +2 ")
        .doesNotContain(members.getFirst());
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(mq(3, "audit --action=cluster.").out())
                .contains("cluster.rebalance", "cluster.shrink", "retired"));
  }
}
