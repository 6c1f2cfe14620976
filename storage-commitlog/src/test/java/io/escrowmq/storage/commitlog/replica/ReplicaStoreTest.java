package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.commitlog.CommitLogEngine;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import io.escrowmq.storage.commitlog.replica.ReplicaFixture.Fault;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies which entries a single replica applies or skips, and how it recovers lost data. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ReplicaStoreTest {

  private static final int DURABLE_FIELD = 32;
  private static final int STORE_ID_FIELD = 40;

  @TempDir Path directory;

  @Test
  void unsyncedFramesThatAPowerCutTookComeAgain() throws IOException {
    FaultyDisk disk = new FaultyDisk(5);
    try (ReplicaGroupFixture group =
        new ReplicaGroupFixture(directory, List.of(Disk.real(), disk))) {
      RandomWorkload work = new RandomWorkload(5);
      for (int round = 0; round < 4; round++) {
        work.write(group.storage(), 150);
        group.member(1).catchUp();
        if (round % 2 == 1) {
          group.member(1).run(() -> group.member(1).store().checkpoint());
          work.write(group.storage(), 20);
          group.member(1).catchUp();
        }
        disk.cutPower();
        group.member(1).close();
        disk.restorePower();
        group.reopen(1);
        group.compare();
      }
    }
  }

  /** The writes of the followers change between direct I/O and the page cache in each round. */
  @Test
  void largeAndSmallChunksContinueEachOtherThroughPowerCutsAndElections() throws IOException {
    FaultyDisk disk = new FaultyDisk(7);
    try (ReplicaGroupFixture group =
        new ReplicaGroupFixture(directory, List.of(Disk.real(), Disk.real(), disk))) {
      for (int round = 1; round <= 2; round++) {
        for (int i = 0; i < 27; i++) {
          Message message =
              SampleMessages.sized(RandomWorkload.ORDERS, i % 18 < 8 ? 230_000 + i : 700);
          RandomWorkload.write(
              group.storage(), new Mutation.Append(RandomWorkload.ORDERS, message));
        }
        group.compare();
        disk.cutPower();
        group.member(2).close();
        disk.restorePower();
        group.reopen(2);
        group.elect(round % 2);
      }
      group.compare();
    }
  }

  @Test
  void recordBatchesAreReplicated() {
    Message message = SampleMessages.sized(RandomWorkload.ORDERS, 100);
    RecordBatchBuilder entries = RecordBatchBuilder.withOwnIds(message.bornTimeMs());
    for (int i = 0; i < 3; i++) {
      assertThat(entries.add(0, message.bornTimeMs(), "", message.body())).isTrue();
    }
    Mutation batch =
        new Mutation.Append(
            RandomWorkload.ORDERS, message.toBuilder().body(entries.build()).buildRecordBatch());
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {

      Storage storage = group.storage();
      RandomWorkload.write(storage, batch);
      group.compare();
      assertThat(group.member(1).store().reads().log().bounds(RandomWorkload.ORDERS).max())
          .isEqualTo(3);
      assertThat(storage.capabilities()).contains(Capability.RECORD_BATCHES);
    }
  }

  @Test
  void aMemberWhoseDiskFailedTakesNothingMore() throws IOException {
    FaultyDisk disk = new FaultyDisk(12);
    try (ReplicaGroupFixture group =
        new ReplicaGroupFixture(directory, List.of(Disk.real(), disk))) {
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      group.member(1).catchUp();
      disk.fail(FaultyDisk.Call.WRITE, 1, FaultyDisk.Repeat.ONCE);
      RandomWorkload.write(group.storage(), RandomWorkload.put("b", "2"));
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> group.member(1).catchUp())
            .hasCauseInstanceOf(StorageException.Unavailable.class);
      }
      assertThatThrownBy(() -> group.member(1).store().checkpoint())
          .isInstanceOf(StorageException.Unavailable.class);
      group.restart(1);
      group.compare();
    }
  }

  /**
   * Unsynced data may be missing and is replicated again, but damage to synced data is an error.
   */
  @Test
  void damageToWhatWasSyncedIsAnError() throws IOException {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1)) {
      new RandomWorkload(10).write(group.storage(), 20);
      long end = group.member(0).store().end();
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> group.storage().maintenance().statistics().get("durable-position") >= end);
      StorageSettings crashed = settings("crashed");
      GroupFiles.copy(group.directory(0), crashed.directory());
      Path segment = SegmentFiles.used(crashed.directory(), 0, end).getFirst();
      byte[] bytes = Files.readAllBytes(segment);
      bytes[(int) Math.min(end, bytes.length) / 2] ^= 1;
      Files.write(segment, bytes);
      assertThatThrownBy(() -> ReplicaStore.open(crashed, group.context()).close())
          .isInstanceOf(StorageException.Corrupt.class)
          .hasMessageContaining("is damaged");
    }
  }

  /**
   * The leader may have synced data that a follower has not, so frames must not state a synced
   * position.
   */
  @Test
  void framesDoNotSayWhatWasSyncedElsewhere() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1)) {
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      group.member(0).run(() -> group.member(0).store().checkpoint());
      RandomWorkload.write(group.storage(), RandomWorkload.put("b", "2"));
      LogChunk log = group.member(0).store().read(0, 1 << 20);
      assertThat(log.steps()).hasSize(2);
      ByteBuffer frames = ((LogChunk.Frames) log.steps().getLast()).bytes();
      int frameBytes = frames.remaining() / 2;
      for (int frame = 0; frame < 2; frame++) {
        assertThat(frames.getLong(frame * frameBytes + STORE_ID_FIELD)).isEqualTo(log.storeId());
        assertThat(frames.getLong(frame * frameBytes + DURABLE_FIELD)).isZero();
      }
    }
  }

  @Test
  void aPieceCountsInItsOwnEpochAndWhereTheLogEnds() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1);
        ReplicaStore other = ReplicaStore.open(settings("other"), StorageContext.system())) {
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      LogChunk first = piece(group, 0, 7);
      RandomWorkload.write(group.storage(), RandomWorkload.put("b", "2"));
      LogChunk second = piece(group, first.to(), 7);

      assertThat(other.apply(new EntryId(7, 1), second)).as("a gap").isFalse();
      assertThat(other.apply(new EntryId(8, 2), first)).as("another epoch").isFalse();
      assertThat(other.end()).isZero();
      assertThat(other.apply(new EntryId(7, 3), first)).isTrue();
      assertThat(other.apply(new EntryId(7, 3), second)).as("an entry that was").isFalse();
      assertThat(other.apply(new EntryId(7, 4), first)).as("a piece that was").isFalse();
      assertThat(other.apply(new EntryId(7, 5), second)).isTrue();
      assertThat(other.end()).isEqualTo(second.to());
      assertThat(other.reads().tables().get(RandomWorkload.TABLE, Bytes.utf8("b"))).isPresent();
    }
  }

  /** Entries before the first checkpoint are applied again, to a log that has gone on since. */
  @Test
  void whatWasSkippedOnceIsSkippedAgain() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1)) {
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      LogChunk first = piece(group, 0, 1);
      RandomWorkload.write(group.storage(), RandomWorkload.put("b", "2"));
      LogChunk late = piece(group, first.to(), 1);
      LogChunk second = piece(group, first.to(), 2);
      StorageSettings settings = settings("other");
      try (ReplicaStore store = ReplicaStore.open(settings, StorageContext.system())) {
        applyAll(store, late, first, second);
      }
      try (ReplicaStore store = ReplicaStore.open(settings, StorageContext.system())) {
        assertThat(store.lastCheckpoint().entry()).isEqualTo(new EntryId(2, 3));
        assertThat(store.apply(new EntryId(1, 1), late)).isFalse();
        assertThat(store.end()).isEqualTo(second.to());
      }
    }
  }

  @Test
  void aLatePieceOfAnEarlierLeaderDisturbsNobody() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      LogChunk late = piece(group, 0, 1);
      group.elect(1);
      CompletableFuture<Void> answers = new RandomWorkload(11).attempt(group.storage(), 50);
      group.entries().add(late);
      assertThat(answers.join()).isNull();
      assertThat(RandomWorkload.write(group.storage(), RandomWorkload.put("b", "2")).applied())
          .isTrue();
      group.compare();
    }
  }

  private static void applyAll(ReplicaStore store, LogChunk late, LogChunk first, LogChunk second) {
    assertThat(store.apply(new EntryId(1, 1), late)).isFalse();
    assertThat(store.apply(new EntryId(1, 2), first)).isTrue();
    assertThat(store.apply(new EntryId(2, 3), second)).isTrue();
  }

  @Test
  void aPieceOfAnotherStoreIsAnError() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory.resolve("a"), 1);
        ReplicaGroupFixture stranger = new ReplicaGroupFixture(directory.resolve("b"), 1)) {
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      RandomWorkload.write(stranger.storage(), RandomWorkload.put("a", "1"));
      RandomWorkload.write(stranger.storage(), RandomWorkload.put("b", "2"));
      ReplicaStore store = group.member(0).store();
      LogChunk piece = piece(stranger, store.end(), 9);
      assertThatThrownBy(() -> store.apply(new EntryId(9, 100), piece))
          .isInstanceOf(StorageException.Corrupt.class)
          .hasMessageContaining("no frame of this store");
    }
  }

  @Test
  void aProposalBehindALostOneIsLostToo() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      Storage storage = group.storage();
      group.leader().expect(Fault.LOST_SILENTLY, Fault.NONE, Fault.NONE);
      CompletableFuture<Void> answers = new RandomWorkload(6).attempt(storage, 200);
      group.elect(1);
      var _ = answers.join();
      new RandomWorkload(7).write(group.storage(), 50);
      group.compare();
    }
  }

  /**
   * A deposed leader's state may be stale, and a batch without effect has no frame whose
   * replication would reveal that.
   */
  @Test
  void whoeverMayHaveBeenReplacedSaysNothingOfTheStore() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      Storage storage = group.storage();
      RandomWorkload.write(storage, RandomWorkload.put("k", "1"));
      Mutation absent =
          new Mutation.Require(RandomWorkload.TABLE, Bytes.utf8("k"), Mutation.Require.ABSENT);
      assertThat(RandomWorkload.write(storage, absent, RandomWorkload.put("k", "2")).applied())
          .isFalse();

      group.member(0).connect(false);
      assertThatThrownBy(() -> RandomWorkload.write(storage, absent, RandomWorkload.put("k", "2")))
          .isInstanceOf(StorageException.Fenced.class);
      assertThatThrownBy(
              () -> RandomWorkload.write(storage, new Mutation.Release(new HoldId(1, 1))))
          .isInstanceOf(StorageException.Fenced.class);
      assertThatThrownBy(() -> storage.tables().get(RandomWorkload.TABLE, Bytes.utf8("k")))
          .isInstanceOf(StorageException.Fenced.class);
      assertThatThrownBy(() -> storage.log().bounds(RandomWorkload.ORDERS))
          .isInstanceOf(StorageException.Fenced.class);
      assertThatThrownBy(() -> storage.escrow().status(new HoldId(1, 1)))
          .isInstanceOf(StorageException.Fenced.class);
      group.member(0).connect(true);
      assertThat(storage.tables().get(RandomWorkload.TABLE, Bytes.utf8("k"))).isPresent();
    }
  }

  /**
   * A broker from an earlier term does not know the writes that were made while another member led.
   */
  @Test
  void aMemberThatLeadsAgainRefusesThoseWhoServedClientsBefore() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      Storage before = group.leader().store().storage(group.entries().epoch());
      RandomWorkload.write(before, RandomWorkload.put("k", "1"));
      group.elect(0);
      Storage now = group.leader().store().storage(group.entries().epoch());
      assertThatThrownBy(() -> RandomWorkload.write(before, RandomWorkload.put("k", "2")))
          .isInstanceOf(StorageException.Fenced.class)
          .hasMessageContaining("epoch");
      assertThatThrownBy(() -> before.tables().get(RandomWorkload.TABLE, Bytes.utf8("k")))
          .isInstanceOf(StorageException.Fenced.class);
      RandomWorkload.write(now, RandomWorkload.put("k", "3"));
      assertThat(now.tables().get(RandomWorkload.TABLE, Bytes.utf8("k"))).isPresent();
    }
  }

  @Test
  void aMemberThatIsFarBehindLoadsTheLog() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1);
        ReplicaStore late = ReplicaStore.open(settings("late"), group.context())) {
      RandomWorkload work = new RandomWorkload(8);
      work.write(group.storage(), 300);
      ReplicaStore leader = group.member(0).store();
      ReplicaCheckpoint[] manifest = new ReplicaCheckpoint[1];
      group.member(0).run(() -> manifest[0] = leader.checkpoint());
      work.write(group.storage(), 100);
      while (late.end() < manifest[0].end()) {
        late.load(leader.read(late.end(), 100_000));
      }
      late.loaded(manifest[0]);
      for (InMemoryRaftLog.Entry entry : group.entries().after(manifest[0].entry().index())) {
        assertThat(late.apply(entry.id(), entry.piece())).isTrue();
      }
      ReplicaGroupFixture.compare(leader, late);
    }
  }

  @Test
  void anEmptyMemberBeginsWithTheFilesOfAnother() throws IOException {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1)) {
      RandomWorkload work = new RandomWorkload(9);
      work.write(group.storage(), 200);
      ReplicaStore leader = group.member(0).store();
      ReplicaCheckpoint[] manifest = new ReplicaCheckpoint[1];
      group.member(0).run(() -> manifest[0] = leader.checkpoint());
      work.write(group.storage(), 100);
      StorageSettings settings = settings("fresh");
      Path copied = directory.resolve("copied");
      var _ = leader.snapshots().write(copied);
      GroupFiles.copy(copied, settings.directory());
      work.write(group.storage(), 100);
      try (ReplicaStore fresh = ReplicaStore.open(settings, group.context())) {
        assertThat(fresh.end()).isGreaterThan(manifest[0].end());
        fresh.loaded(manifest[0]);
        for (InMemoryRaftLog.Entry entry : group.entries().after(manifest[0].entry().index())) {
          assertThat(fresh.apply(entry.id(), entry.piece())).isTrue();
        }
        ReplicaGroupFixture.compare(leader, fresh);
      }
    }
  }

  @Test
  void aSingleNodeDoesNotOpenIt() {
    StorageSettings replicated = settings("replicated");
    ReplicaStore.open(replicated, StorageContext.system()).close();
    CommitLogStorageProvider single = new CommitLogStorageProvider();
    assertThatThrownBy(() -> single.open(replicated, StorageContext.system()).close())
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("belongs to a replicated store");
  }

  @Test
  void theStoreOfASingleNodeCanBeReadAndNotWritten() {
    StorageSettings plain = settings("plain");
    QueueId queue = new QueueId("orders", 0);
    WriteBatch batch = WriteBatch.of(new Mutation.Append(queue, SampleMessages.sized(queue, 1000)));
    try (Storage single = new CommitLogStorageProvider().open(plain, StorageContext.system())) {
      assertThat(single.write(batch).toCompletableFuture()).succeedsWithin(Duration.ofMinutes(1));
    }
    try (Storage stopped = ReplicaStore.openToRead(plain, StorageContext.system())) {
      assertThat(stopped.log().bounds(queue).size()).isEqualTo(1);
      assertThat(stopped.maintenance().verify().records()).isEqualTo(1);
      assertThat(stopped.maintenance().health().state()).isEqualTo(StorageHealth.State.READ_ONLY);
      assertThat(stopped.write(batch).toCompletableFuture())
          .failsWithin(Duration.ofMinutes(1))
          .withThrowableThat()
          .withCauseInstanceOf(StorageException.Fenced.class);
    }
  }

  /** Returns a member's log between two positions, as a chunk of the given epoch. */
  private static LogChunk piece(ReplicaGroupFixture group, long from, long epoch) {
    LogChunk read = group.member(0).store().read(from, 1 << 20);
    return new LogChunk(read.storeId(), epoch, read.from(), read.to(), read.steps());
  }

  private StorageSettings settings(String name) {
    return StorageSettings.defaults(directory.resolve(name))
        .withOptions(new CommitLogEngine().options(directory));
  }
}
