package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import io.escrowmq.storage.raft.placement.ShardPlacement.Stage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves a replica under writes, stops servers in each stage, and recounts the messages. */
final class ReplicaMoveIT {

  /** Checkpoints so frequent that the Raft log is truncated during every copy. */
  private static final long OFTEN = 64 << 10;

  /** No checkpoint but that of the move, so that the Raft log still has its first entry. */
  private static final long NEVER = 1L << 30;

  /** Longer than several rounds of every request that could lead to a deletion or a bootstrap. */
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(4);

  @TempDir private Path folder;

  private enum Victim {
    SOURCE,
    TARGET,
    LEADER
  }

  @Test
  void theLeaderOfShardZeroMovesAwayAtTheLimitedRateAndMovesBack() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, NEVER)) {
      cluster.startWithBacklog(3);
      Endpoint source = cluster.leader();
      Endpoint target = cluster.spare();
      long began = System.nanoTime();
      cluster.move(source, target);
      cluster.await("the end of the copy", () -> isPast(cluster.placement(), Stage.COPYING));
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(2));
      cluster.awaitSettled();
      cluster.awaitDeletion(source);
      assertThat(cluster.replicas()).hasSize(3).contains(target).doesNotContain(source);
      cluster.recount(cluster.replicas());

      moveAndStop(
          cluster, /* source= */ target, /* target= */ source, Victim.TARGET, Stage.COPYING);
    }
  }

  @Test
  void aMoveWithoutRoomIsRefusedAndARunningCopyWaitsForRoom() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, NEVER)) {
      cluster.startWithBacklog(1);
      Endpoint source = cluster.follower();
      Endpoint target = cluster.spare();
      FaultyDisk disk = new FaultyDisk(1);
      disk.report(1L << 20, 100L << 30);
      cluster.restart(target, disk);
      var move = new PlacementChange.MoveReplica(0, source.toString(), target.toString());
      Awaitility.await()
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThatThrownBy(
                      () -> cluster.servers.server(cluster.leader()).placement().plan(move))
                  .hasMessageContaining("the disk of " + target + " has no room"));

      cluster.move(source, target);
      cluster.await("the target's store", () -> cluster.servers.hasFiles(target, 0));
      Awaitility.await()
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .during(QUIET_PERIOD)
          .until(() -> cluster.sizeBytes(target) == 0);

      disk.report(50L << 30, 100L << 30);
      cluster.awaitSettled();
      assertThat(cluster.replicas()).contains(target);
      cluster.recount(cluster.replicas());
    }
  }

  private static boolean isPast(ShardPlacement placement, Stage stage) {
    return placement.moves().isEmpty() || placement.stage().compareTo(stage) > 0;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @Tag("campaign")
  void aMoveSurvivesTheStopOfEachServerInEachStage(int shard) {
    try (MovingCluster cluster = new MovingCluster(folder, shard, OFTEN)) {
      cluster.startWithBacklog(2);
      for (Stage stage : List.of(Stage.COPYING, Stage.SWITCHING)) {
        for (Victim victim : Victim.values()) {
          moveAndStop(cluster, cluster.follower(), cluster.spare(), victim, stage);
        }
      }
    }
  }

  /** The move must finish without its source and without its first leader. */
  private static void moveAndStop(
      MovingCluster cluster, Endpoint source, Endpoint target, Victim victim, Stage stage) {
    cluster.move(source, target);
    cluster.awaitPartialCopy(target);
    if (stage == Stage.SWITCHING) {
      cluster.await("the switch", () -> isPast(cluster.placement(), Stage.COPYING));
    }
    Endpoint stopped =
        switch (victim) {
          case SOURCE -> source;
          case TARGET -> target;
          case LEADER -> cluster.leader();
        };
    cluster.servers.stop(stopped);
    if (!stopped.equals(target)) {
      cluster.awaitSettled();
    }
    cluster.start(stopped);
    cluster.awaitSettled();
    cluster.awaitDeletion(source);
    assertThat(cluster.replicas()).hasSize(3).contains(target).doesNotContain(source);
    cluster.recount(cluster.replicas());
  }

  @Test
  @Tag("campaign")
  void aLostServerIsReplacedAndDeletesItsReplicaOnlyWhenALeaderConfirms() throws IOException {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(1);
      TestServers servers = cluster.servers;
      Endpoint lost = cluster.follower();
      servers.stop(lost);
      var removal = new PlacementChange.RemoveMembers(List.of(lost.toString()));
      var _ = servers.server(cluster.leader()).placement().start(removal);
      cluster.await("four members", () -> servers.list().members().size() == 4);
      assertThat(servers.list().recordedMap().orElseThrow().leaving()).isEmpty();
      List<Endpoint> replicas = cluster.replicas();
      assertThat(replicas).hasSize(3).doesNotContain(lost);
      cluster.recount(replicas);

      replicas.forEach(servers::stop);
      Path interrupted = servers.folderOf(lost).resolve("shard-7.deleted");
      Files.createDirectories(interrupted.resolve("store"));
      cluster.start(lost);
      assertThat(interrupted).doesNotExist();
      Awaitility.await()
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .during(QUIET_PERIOD)
          .until(() ->
              servers.server(lost).list().current().equals(servers.list())
                  && servers.hasFiles(lost, 0));
      replicas.forEach(cluster::start);
      cluster.awaitDeletion(lost);
      cluster.recount(replicas);
    }
  }

  @Test
  @Tag("campaign")
  void aMoveWhoseTargetDiesWhileSwitchingCanBeCancelled() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(4);
      List<Endpoint> before = cluster.replicas();
      Endpoint target = cluster.spare();
      cluster.move(cluster.follower(), target);
      cluster.awaitPartialCopy(target);
      cluster.servers.stop(target);
      cluster.change(placement -> placement.withStage(Stage.SWITCHING));

      cluster.await("copying again", () -> cluster.placement().stage() == Stage.COPYING);
      var cancellation = new PlacementChange.CancelMoves(0);
      var _ = cluster.servers.server(cluster.leader()).placement().start(cancellation);
      cluster.start(target);
      cluster.awaitDeletion(target);
      cluster.awaitSettled();
      assertThat(cluster.replicas()).isEqualTo(before);

      cluster.move(cluster.follower(), target);
      cluster.awaitPartialCopy(target);
      cluster.change(placement -> placement.withMoves(List.of()));
      cluster.awaitDeletion(target);
      cluster.recount(before);
    }
  }

  /** The state after a cancellation that a leader with an older map has overtaken. */
  @Test
  @Tag("campaign")
  void votersThatHaveChangedFollowTheMapBack() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(1);
      ShardPlacement before = cluster.placement();
      Endpoint source = cluster.follower();
      Endpoint target = cluster.spare();
      cluster.servers.stop(source);
      cluster.move(source, target);
      cluster.awaitSettled();

      cluster.change(_ -> before);
      Awaitility.await()
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .during(QUIET_PERIOD)
          .until(() -> cluster.servers.hasFiles(target, 0));
      cluster.start(source);
      cluster.awaitSettled();
      cluster.awaitDeletion(target);
      cluster.recount(cluster.replicas());
    }
  }

  @Test
  @Tag("campaign")
  void aReplicaThatMissedTheMoveElectsTheNewReplica() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(1);
      Endpoint absent = cluster.follower();
      cluster.servers.stop(absent);
      Endpoint source = cluster.leader();
      Endpoint target = cluster.spare();
      cluster.move(source, target);
      cluster.awaitSettled();
      cluster.awaitDeletion(source);
      cluster.recount(List.of(target));

      cluster.replicas().stream().filter(it -> !it.equals(target)).forEach(cluster.servers::stop);
      cluster.start(absent);
      assertThat(cluster.leader()).isEqualTo(target);
      cluster.recount(List.of(absent, target));
    }
  }

  @Test
  @Tag("campaign")
  void threeReplicasBecomeOneWhichMovesAndBecomesThree() throws IOException {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(1);
      List<String> names = MovingCluster.names(cluster.members);
      List<ReplicaMove> moves =
          List.of(
              new ReplicaMove(names.get(0), ""),
              new ReplicaMove(names.get(1), ""),
              new ReplicaMove(names.get(2), names.get(3)),
              new ReplicaMove("", names.get(4)),
              new ReplicaMove("", names.get(0)));
      cluster.change(placement -> placement.withMoves(moves));
      cluster.awaitSettled();
      assertThat(cluster.placement().replicas())
          .containsExactly(names.get(3), names.get(4), names.get(0));
      cluster.members.subList(1, 3).forEach(cluster::awaitDeletion);
      cluster.recount(cluster.replicas());

      Endpoint wiped = cluster.follower();
      cluster.servers.stop(wiped);
      cluster.servers.loseDisk(wiped);
      cluster.start(wiped);
      cluster.recount(cluster.replicas());
      cluster.awaitSettled();
    }
  }

  @Test
  @Tag("campaign")
  void aLogWithoutItsBeginningMovesAsFiles() {
    var retention = new RetentionPolicy(Duration.ofDays(36_500), 4 * SmallStores.SEGMENT_BYTES);
    try (MovingCluster cluster =
        new MovingCluster(folder, 0, OFTEN, store -> store.withRetention(retention))) {
      cluster.startWithBacklog(8);
      for (Endpoint replica : cluster.replicas()) {
        ShardGroup group = cluster.servers.server(replica).groups().get(0).orElseThrow();
        var store = group.member().orElseThrow().store();
        boolean _ =
            cluster.servers.await(
                "retention on " + replica,
                () -> {
                  cluster.servers.storage(0).maintenance().retain();
                  store.storage().maintenance().retain();
                  return store.first() > 0 ? true : null;
                });
      }
      Endpoint target = cluster.spare();
      Path incoming = cluster.servers.folderOf(target).resolve("shard-0/store.incoming");
      AtomicBoolean progressed = new AtomicBoolean();
      cluster.move(cluster.follower(), target);
      cluster.await(
          "the end of the move",
          () -> {
            progressed.compareAndSet(
                false, cluster.sizeBytes(target) > 0 && Files.exists(incoming));
            return cluster.placement().moves().isEmpty();
          });
      assertThat(progressed).isTrue();
      cluster.recount(cluster.replicas());
    }
  }

  @Test
  @Tag("campaign")
  void aShardThatHasServedIsNotCreatedEmptyAgain() throws IOException {
    try (MovingCluster cluster = new MovingCluster(folder, 1, OFTEN)) {
      cluster.startWithBacklog(1);
      TestServers servers = cluster.servers;
      List<Endpoint> replicas = cluster.replicas();
      replicas.forEach(servers::stop);
      for (Endpoint replica : replicas) {
        FolderTree.delete(servers.folderOf(replica).resolve("shard-1"));
        cluster.start(replica);
      }
      var _ = servers.awaitServing(0);
      Awaitility.await()
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .during(QUIET_PERIOD)
          .until(() -> replicas.stream().noneMatch(replica -> servers.hasFiles(replica, 1)));
    }
  }

  @Test
  @Tag("campaign")
  void aNewShardIsNotServedBeforeItIsActive() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(1);
      TestServers servers = cluster.servers;
      List<Endpoint> replicas = cluster.members.subList(3, 5);
      ShardPlacement created = ShardPlacement.created(MovingCluster.names(replicas));
      var _ =
          servers.commit(list -> list.withMap(list.recordedMap().orElseThrow().with(1, created)));
      servers.write();
      long servedEpoch = servers.epoch(1);
      RaftCluster serving = servers.server(servers.awaitServing(1));
      List<Endpoint> first = cluster.replicas();
      first.forEach(servers::stop);

      // Without shard 0, nothing activates the shard again.
      VersionedList active = servers.list();
      VersionedList stillNew = active.withMap(active.recordedMap().orElseThrow().with(1, created));
      replicas.forEach(replica -> servers.server(replica).list().offer(stillNew));
      serving.groups().get(1).orElseThrow().transferLeadership(servedEpoch, Optional.empty());
      RaftCluster leader =
          servers.await(
              "another leader",
              () ->
                  replicas.stream()
                      .map(servers::server)
                      .filter(server -> leadsAfter(server, servedEpoch))
                      .findFirst()
                      .orElse(null));
      assertThat(leader.leases().acquire(1, "any", QUIET_PERIOD)).isEmpty();
      assertThat(servers.epoch(1)).isEqualTo(servedEpoch);

      first.forEach(cluster::start);
      servers.write();
      assertThat(servers.list().placement(1)).contains(created.activated());
    }
  }

  private static boolean leadsAfter(RaftCluster server, long epoch) {
    return server
        .groups()
        .get(1)
        .flatMap(ShardGroup::leadership)
        .filter(leading -> leading.epoch() > epoch)
        .isPresent();
  }

  @Test
  @Tag("campaign")
  void aStandbyFollowsAMoveAndKeepsItsFilesWhenItIsRemoved() {
    try (MovingCluster cluster = new MovingCluster(folder, 0, OFTEN)) {
      cluster.startWithBacklog(20);
      TestServers servers = cluster.servers;
      Endpoint standby = FreePorts.find(1).getFirst();
      servers.start(standby, cluster.members, Map.of("standby", "true"));
      var _ = servers.commit(list -> list.withStandbys(List.of(standby)));
      cluster.recount(List.of(standby));

      // The backlog is so large that the target begins with a follower.
      cluster.move(cluster.follower(), cluster.spare());
      cluster.awaitSettled();
      cluster.recount(List.of(standby));

      var _ = servers.commit(list -> list.withStandbys(List.of()));
      ShardGroup group = servers.server(standby).groups().get(0).orElseThrow();
      cluster.await("the standby's removal", () -> group.exclusion().isPresent());
      assertThat(servers.folderOf(standby).resolve("shard-0/store")).isDirectory();
    }
  }
}
