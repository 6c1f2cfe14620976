package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.SyncRecorder;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby replicates without a vote, and becomes a cluster of its own when it is promoted. */
final class StandbyIT {
  private static final Map<String, String> STANDBY = Map.of("standby", "true");
  private static final QueueId PAYMENTS = new QueueId("payments", 0);

  @TempDir private Path folder;
  private final List<Endpoint> ports = FreePorts.find(5);
  private final Endpoint standby = ports.get(3);
  private final Endpoint promoted = ports.get(4);

  private void start(TestServers servers, List<Endpoint> voters) {
    voters.forEach(it -> servers.start(it, voters));
    servers.write();
    servers.start(standby, voters, STANDBY);
    servers.server(servers.awaitServing(0)).members().addStandby(standby.toString());
    awaitCaughtUp(servers);
  }

  private void awaitCaughtUp(TestServers servers) {
    Endpoint leader = servers.awaitServing(0);
    boolean _ =
        servers.await(
            "the standby to catch up",
            () -> servers.ends(standby).equals(servers.ends(leader)) ? true : null);
  }

  private static StorageSettings settings(TestServers servers, Endpoint server) {
    return StorageSettings.defaults(servers.folderOf(server)).withOptions(SmallStores.OPTIONS);
  }

  private static List<Long> promote(TestServers servers, Endpoint server) {
    return new RaftShardFiles().promote(settings(servers, server), StorageContext.system(), false);
  }

  /** The test servers' folders are named after their ports. */
  private void startPromoted(TestServers servers) throws IOException {
    Files.move(servers.folderOf(standby), servers.folderOf(promoted));
    servers.start(promoted, List.of(promoted));
  }

  @Test
  void aPromotedStandbyHasWhatItReceivedAndRecordsTheRewind() throws IOException {
    List<Endpoint> voters = ports.subList(0, 1);
    try (TestServers servers = new TestServers(folder, 1)) {
      start(servers, voters);
      assertThat(servers.server(voters.getFirst()).replicas().getFirst().replicas())
          .map(ShardReplicas.Replica::role)
          .containsExactly(ShardReplicas.Role.LEADER, ShardReplicas.Role.STANDBY);
      assertThatThrownBy(() -> promote(servers, standby))
          .hasMessageContaining("is open in process");
      long received = servers.messages(0);
      servers.stop(standby);
      servers.write(); // a second voter would block this write
      servers.stop(voters.getFirst());
      Path file = servers.folderOf(standby).resolve("standby");
      assertThat(file).hasContent("STANDBY 1");
      assertThat(file.resolveSibling("members"))
          .hasContent("1 " + voters.getFirst() + "," + standby + "/standby");
      assertThatThrownBy(() -> servers.start(standby, List.of(standby)))
          .hasMessageContaining("belongs to a standby");
      assertThatThrownBy(() -> promote(servers, voters.getFirst()))
          .hasMessageContaining("does not belong to a standby");

      try (SyncRecorder syncs = new SyncRecorder(servers.folderOf(standby))) {
        assertThat(promote(servers, standby)).hasSize(1).doesNotContain(0L);
        assertThat(syncs.take())
            .as("the old cluster's files are durably deleted before the promotion ends")
            .containsSubsequence("standby.next", "shard-0", "", "standby.next");
      }

      String former = voters.getFirst() + "," + standby;
      Files.writeString(file, "PROMOTING 1 " + former);
      assertThatThrownBy(() -> servers.start(standby, voters, STANDBY))
          .hasMessageContaining("was interrupted");
      promote(servers, standby);
      assertThat(file).hasContent("PROMOTED 1 " + former);
      assertThatThrownBy(() -> servers.start(standby, voters, STANDBY))
          .hasMessageContaining("was promoted");
      assertThatThrownBy(() -> servers.start(standby, List.of(standby)))
          .hasMessageContaining("an address of the cluster from which");
      startPromoted(servers);
      servers.write();
      assertThat(servers.messages(0)).isEqualTo(received + 1);
      assertThat(
              RewindRows.decode(
                  servers
                      .storage(0)
                      .tables()
                      .scan(RewindRows.TABLE, Bytes.EMPTY, Optional.empty(), 10)))
          .map(it -> it.resumeOffset(TestServers.QUEUE))
          .containsOnly(received);
    }
  }

  @Test
  void aPromotionWithoutLossRecordsNoRewind() throws IOException {
    List<Endpoint> voters = ports.subList(0, 1);
    try (TestServers servers = new TestServers(folder, 1)) {
      start(servers, voters);
      long sent = servers.messages(0);
      servers.stop(voters.getFirst());
      servers.stop(standby);

      assertThat(
              new RaftShardFiles()
                  .promoteWithoutLoss(settings(servers, standby), StorageContext.system()))
          .hasSize(1);
      startPromoted(servers);
      servers.write();

      assertThat(servers.messages(0)).isEqualTo(sent + 1);
      assertThat(
              servers.storage(0).tables().scan(RewindRows.TABLE, Bytes.EMPTY, Optional.empty(), 1))
          .isEmpty();
    }
  }

  /** A promotion does not read the Raft log, so the store must not lag behind on the disk. */
  @Test
  void aPowerCutTakesOnlyTheWritesSinceTheLastDiskCheck() throws IOException {
    Endpoint voter = ports.getFirst();
    FaultyDisk disk = new FaultyDisk(1);
    CheckedDisk checked = new CheckedDisk(new StoreOnlyDisk(disk), new AtomicInteger());
    try (TestServers servers = new TestServers(folder, 1)) {
      servers.start(voter, List.of(voter));
      servers.write();
      servers.start(
          standby, List.of(voter), STANDBY, new StorageContext(TimeSource.system(), checked));
      servers.server(voter).members().addStandby(standby.toString());
      awaitCaughtUp(servers);
      servers.write();
      awaitCaughtUp(servers);
      long acknowledged = servers.messages(0);
      // The first check may have begun before the write.
      int due = checked.checks().get() + 2;
      boolean _ = servers.await("two checks", () -> checked.checks().get() >= due ? true : null);

      disk.cutPower();
      servers.stop(standby);
      servers.stop(voter);
      disk.restorePowerWithoutUnsyncedData();
      promote(servers, standby);
      startPromoted(servers);

      assertThat(servers.messages(0)).isEqualTo(acknowledged);
    }
  }

  /** Counts the periodic checks of a store's disk, which run on its background threads. */
  private record CheckedDisk(Disk disk, AtomicInteger checks) implements Disk {
    @Override
    public DiskFile open(Path file) throws IOException {
      return disk.open(file);
    }

    @Override
    public void rename(Path file, Path newName) throws IOException {
      disk.rename(file, newName);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
      disk.forceDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
      return disk.usableBytes(directory);
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
      if (Thread.currentThread().getName().startsWith("commitlog-keeper")) {
        checks.incrementAndGet();
      }
      return disk.totalBytes(directory);
    }
  }

  @Test
  void aServerThatWouldVoteIsNotAddedAsAStandby() throws IOException {
    Endpoint voter = ports.getFirst();
    try (TestServers servers = new TestServers(folder, 1)) {
      servers.start(voter, List.of(voter));
      servers.write();
      servers.start(standby, List.of(voter, standby, ports.get(1)));
      assertThatThrownBy(() -> servers.server(voter).members().addStandby(standby.toString()))
          .hasMessageContaining("would get a vote");
      assertThat(servers.server(voter).members().addresses()).containsExactly(voter.toString());
    }
  }

  @Test
  @Tag("campaign")
  void aStandbyFollowsNewLeadersSurvivesALostDiskAndCanBeRemoved() throws IOException {
    List<Endpoint> voters = ports.subList(0, 3);
    try (TestServers servers = new TestServers(folder, 2)) {
      start(servers, voters);
      servers.stop(servers.awaitServing(0));
      servers.write();
      awaitCaughtUp(servers);

      servers.stop(standby);
      servers.write(0, 100, 100_000);
      voters.forEach(servers::stop);
      voters.forEach(it -> servers.start(it, voters));
      servers.write();
      servers.start(standby, voters, STANDBY);
      awaitCaughtUp(servers);

      servers.stop(standby);
      servers.loseDisk(standby);
      servers.start(standby, voters, STANDBY);
      servers.write();
      awaitCaughtUp(servers);

      servers.server(servers.awaitServing(0)).members().remove(standby.toString());
      assertThat(
              servers
                  .await(
                      "the removal",
                      () -> servers.server(standby).members().outsider().orElse(null))
                  .text())
          .contains("was removed");
    }
  }

  @RepeatedTest(20)
  @Tag("campaign")
  void underLoadTheStandbyHasAPrefixOfTheLeadersLog(RepetitionInfo round) throws IOException {
    Endpoint leader = ports.getFirst();
    try (TestServers servers = new TestServers(folder, 1)) {
      start(servers, List.of(leader));
      Storage source = servers.storage(0);
      CompletableFuture<Void> stopped = new CompletableFuture<>();
      for (int number = 0; !stopped.isDone(); number++) {
        commitAndBegin(source, number);
        if (number == 20 * round.getCurrentRepetition()) {
          stopped = CompletableFuture.runAsync(() -> servers.stop(standby));
        }
      }
      stopped.join();
      servers.stop(leader);
      assertPrefix(settings(servers, standby), settings(servers, leader));

      promote(servers, standby);
      startPromoted(servers);

      Storage target = servers.storage(0);
      long committed = target.log().bounds(PAYMENTS).max();
      assertThat(target.escrow().status(new HoldId(1, committed)).state())
          .isEqualTo(HoldStatus.State.HELD);
      commitAndBegin(target, committed + 1);
      assertThat(target.log().bounds(PAYMENTS).max()).isEqualTo(committed + 1);
    }
  }

  /** Commits the previous transaction and begins the next, in one batch. */
  private static void commitAndBegin(Storage store, long number) {
    Mutation hold =
        new Mutation.Hold(
            new HoldId(1, number),
            PAYMENTS,
            SampleMessages.sized(PAYMENTS, 5_000),
            HoldKind.TRANSACTION,
            number,
            Bytes.EMPTY);
    WriteBatch batch =
        number == 0
            ? WriteBatch.of(hold)
            : WriteBatch.of(new Mutation.Release(new HoldId(1, number - 1)), hold);
    var _ = store.write(batch).toCompletableFuture().join();
  }

  private static void assertPrefix(StorageSettings standby, StorageSettings leader) {
    try (ReplicaStore part =
            ReplicaStore.open(RaftShardFiles.store(standby, 0), StorageContext.system());
        ReplicaStore whole =
            ReplicaStore.open(RaftShardFiles.store(leader, 0), StorageContext.system())) {
      for (long from = part.first(); from < part.end(); ) {
        LogChunk frame = part.read(from, 1);
        assertThat(LogChunkCodec.encode(frame))
            .isEqualTo(LogChunkCodec.encode(whole.read(from, 1)));
        from = frame.to();
      }
    }
  }
}
