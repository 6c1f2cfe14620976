package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;
import static io.escrowmq.storage.ignite.TestStore.append;
import static io.escrowmq.storage.ignite.TestStore.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.database.store.history.LastCommitFile;
import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.ignite.CommitProxy.Fault;
import io.escrowmq.storage.ignite.CommitProxy.Step;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ignite.lang.IgniteException;
import org.apache.ignite.table.RecordView;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.TransactionOptions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lost and late commits, paused servers, stale reads, and a store that goes back in time. */
@Tag("ignite")
class IgniteFaultsIT {

  private static final Duration LONG = Duration.ofMinutes(5);

  private TestStore store;
  private TestStore proxied;
  private CommitProxy proxy;
  private IgniteConnection admin;

  @BeforeEach
  void connect(@TempDir Path directory) throws IOException {
    store = TestStore.onSharedNode(directory);
    proxy = new CommitProxy(store.settings().options().get("addresses"));
    proxied = store.with("addresses", proxy.address());
    admin = new IgniteConnection(store.options());
  }

  @AfterEach
  void disconnect() throws IOException {
    admin.close();
    proxy.close();
  }

  @ParameterizedTest
  @EnumSource
  void aGroupWhoseConnectionIsLostIsAppliedOnce(Step step) {
    try (Storage storage = proxied.open()) {
      for (Fault fault : List.of(Fault.LOSE_REQUEST, Fault.LOSE_RESPONSE)) {
        HoldId id = new HoldId(1, texts(storage).size() + 1);
        write(storage, hold(id, fault.name())).join();
        proxy.inject(step, fault);

        write(storage, new Mutation.Release(id)).join();
        proxy.awaitFault();
      }

      assertThat(texts(storage)).containsExactly("LOSE_REQUEST", "LOSE_RESPONSE");
      assertThat(storage.maintenance().statistics()).containsEntry("visible-messages", 2L);
      append(storage, "ends the last faulty group").join();
      storage.maintenance().retain();
    }
    assertThat(store.rows()).doesNotContainKeys(IgniteTable.MQ_HOLD, IgniteTable.MQ_REDO);
  }

  @Test
  void openingAShardByNameRevokesTheExpiredLeaseOfItsServer() {
    try (SharedStore shared = store.share()) {
      var lease = shared.leases().acquire(0, "paused", LONG).orElseThrow();
      assertThatThrownBy(() -> firstShard().open()).hasMessageContaining("leased by server paused");

      assertThat(shared.leases().renew(lease, "", LONG.negated())).isTrue();
      firstShard().open().close();

      assertThat(shared.leases().renew(lease, "", LONG)).isFalse();
    }
  }

  @Test
  void aStartWithoutShardsDoesNotHideACopiedShard() {
    try (Storage copy = firstShard().open()) {
      append(copy, "m0").join();
    }

    assertThatThrownBy(store::open).hasMessageContaining("has shards");

    try (SharedStore shared = store.share();
        Storage shard = shared.open(shared.leases().acquire(0, "a", LONG).orElseThrow())) {
      assertThat(texts(shard)).containsExactly("m0");
    }
  }

  @Test
  void tooFewShardsDoNotHideACopiedShard() {
    for (int shard = 0; shard < 2; shard++) {
      try (Storage copy = store.with("store", store.options().store() + "_" + shard).open()) {
        append(copy, "m" + shard).join();
      }
    }

    assertThatThrownBy(() -> store.share().close())
        .hasMessageContaining("is 1 on this server, and the store has 2");
    try (SharedStore shared =
            new IgniteStorageProvider()
                .share(store.settings(), StorageContext.system(), 2)
                .orElseThrow();
        Storage shard = shared.open(shared.leases().acquire(1, "a", LONG).orElseThrow())) {
      assertThat(texts(shard)).containsExactly("m1");
    }
  }

  private TestStore firstShard() {
    return store.with("store", store.options().store() + "_0");
  }

  @Test
  void anotherProgramsLockStopsWritesUntilItIsReleased() {
    try (Storage storage = store.with("write-deadline-ms", "2500").open()) {
      boolean _ =
          admin.inTransaction(
              new TransactionOptions(),
              transaction -> {
                admin
                    .view(MQ_MESSAGE)
                    .delete(transaction, MQ_MESSAGE.key(store.options().store(), 1, 0L));
                assertThatThrownBy(append(storage, "m0")::join)
                    .hasCauseInstanceOf(StorageException.Unavailable.class);
                TestStore.awaitHealth(storage, health -> !health.writable());
                return true;
              });
      TestStore.awaitHealth(storage, StorageHealth::writable);

      assertThat(texts(storage)).containsExactly("m0");
    }
  }

  @Test
  void aLockOnTheRedoLogRefusesWritesAndDegradesTheHealth() {
    try (Storage storage = store.open()) {
      boolean _ =
          admin.inTransaction(
              new TransactionOptions(),
              transaction -> {
                var _ =
                    admin.query(
                        transaction, LONG.toMillis(), "select /*+ no_index */ part from mq_redo");
                assertThatThrownBy(append(storage, "refused")::join)
                    .hasCauseInstanceOf(StorageException.Overloaded.class);
                TestStore.awaitHealth(
                    storage, health -> health.state() == StorageHealth.State.DEGRADED);
                transaction.commit();
                return true;
              });
      append(storage, "m0").join();

      assertThat(texts(storage)).containsExactly("m0");
    }
  }

  /** Ignite responds to such a commit without an error. */
  @Test
  void aCommitThatArrivesAfterTheTimeoutIsRepeated() {
    try (Storage storage = proxied.open()) {
      proxy.inject(Step.COMMIT_MUTABLE_ROWS, Fault.DELAY_REQUEST);
      CompletableFuture<WriteReceipt> late = append(storage, "m0");
      proxy.awaitFault();
      Awaitility.await("the release of the transaction's locks")
          .atMost(LONG)
          .ignoreExceptionsInstanceOf(IgniteException.class)
          .until(() ->
              admin.inTransaction(
                  new TransactionOptions(),
                  transaction -> admin.view(MQ_STORE).contains(transaction, storeKey())));
      proxy.resume();

      assertThat(late.join().outcome(0).queueOffset()).isZero();
      assertThat(texts(storage)).containsExactly("m0");
    }
  }

  @Test
  void aServerThatPausesBeforeItsCommitIsReplacedAndLearnsThatNothingWasWritten() {
    try (SharedStore one = proxied.share();
        SharedStore two = store.share();
        Storage paused =
            one.open(one.leases().acquire(0, "paused", LONG.negated()).orElseThrow())) {
      append(paused, "m0").join();
      proxy.inject(Step.COMMIT, Fault.DELAY_REQUEST);
      CompletableFuture<WriteReceipt> late = append(paused, "late");
      proxy.awaitFault();
      try (Storage successor = two.open(two.leases().acquire(0, "successor", LONG).orElseThrow())) {
        append(successor, "m1").join();
        proxy.resume();

        assertThatThrownBy(late::join).hasCauseInstanceOf(StorageException.Overloaded.class);
        assertThat(paused.maintenance().health().reason()).contains("taken the store over");
        assertThat(texts(successor)).containsExactly("m0", "m1");
      }
    }
  }

  /**
   * A delay of WRITE_MUTABLE_ROWS is no pause: the writer keeps locking the store's row until its
   * server closes the shard.
   */
  @ParameterizedTest
  @EnumSource(names = {"INSERT_MESSAGES", "COMMIT_MUTABLE_ROWS", "DELETE_TOMBSTONES"})
  void theSuccessorCompletesAGroupAndLateRequestsChangeNothing(Step step) {
    HoldId id = new HoldId(1, 1);
    Bytes key = Bytes.utf8("k");
    try (SharedStore one = proxied.share();
        SharedStore two = store.share();
        Storage paused =
            one.open(one.leases().acquire(0, "paused", LONG.negated()).orElseThrow())) {
      write(paused, new Mutation.Put("t", key, key), hold(id, "m0")).join();
      proxy.inject(step, Fault.DELAY_REQUEST);
      CompletableFuture<WriteReceipt> late =
          write(paused, new Mutation.Release(id), new Mutation.Delete("t", key));
      proxy.awaitFault();

      List<Boolean> changesInSnapshot =
          ((Snapshots.OfReads) paused.snapshots().orElseThrow())
              .read(snapshot ->
                  List.of(
                      texts(snapshot.log()).contains("m0"),
                      snapshot.escrow().status(id).state() == HoldStatus.State.RELEASED,
                      snapshot.tables().get("t", key).isEmpty(),
                      snapshot.tables().names().isEmpty()));
      assertThat(changesInSnapshot).containsOnly(step == Step.DELETE_TOMBSTONES);

      try (Storage successor = two.open(two.leases().acquire(0, "successor", LONG).orElseThrow())) {
        assertThat(texts(successor)).containsExactly("m0");
        assertThat(successor.tables().names()).isEmpty();
        write(successor, new Mutation.Put("t", key, key)).join();
        proxy.resume();
        assertThatThrownBy(late::join).hasMessageContaining("outcome of a commit is not known");
        assertThat(successor.tables().get("t", key)).isPresent();
        assertThat(texts(successor)).containsExactly("m0");
      }
    }
  }

  @Test
  void aGroupThatIgniteLosesWhileItsServerPausesIsNotAcknowledgedAndOverwritesNothing() {
    try (SharedStore one = proxied.share();
        SharedStore two = store.share();
        Storage paused =
            one.open(one.leases().acquire(0, "paused", LONG.negated()).orElseThrow())) {
      append(paused, "m0").join();
      Tuple earlier = admin.view(MQ_STORE).get(null, MQ_STORE.key(firstShard().options().store()));
      proxy.inject(Step.INSERT_MESSAGES, Fault.DELAY_REQUEST);
      CompletableFuture<WriteReceipt> lost = append(paused, "lost");
      proxy.awaitFault();
      admin.view(MQ_STORE).upsert(null, earlier);

      try (Storage successor = two.open(two.leases().acquire(0, "successor", LONG).orElseThrow())) {
        append(successor, "m1").join();
        proxy.resume();

        assertThatThrownBy(lost::join).hasCauseInstanceOf(StorageException.class);
        assertThat(texts(successor)).containsExactly("m0", "m1");
      }
    }
  }

  @Test
  void theSweepKeepsTheRedoRecordsFromTheLastGroupOn() {
    try (Storage storage = store.open()) {
      append(storage, "m0").join();
      append(storage, "m1").join();
    }
    RedoLog log = new RedoLog(admin, store.options().store());
    for (int group = 1; group <= 3; group++) {
      var _ = log.write("r" + group, group, new RowChanges(store.options().store()));
    }

    log.sweep();

    assertThat(store.rows().get(IgniteTable.MQ_REDO))
        .map(row -> row.stringValue("redo_id"))
        .containsExactly("r2", "r3");
  }

  @Test
  void aRedoRecordOfSeveralPartsIsReplayed() {
    String text = "0123456789".repeat(300_000);
    try (Storage storage = proxied.open()) {
      proxy.inject(Step.INSERT_MESSAGES, Fault.LOSE_REQUEST);
      append(storage, text).join();
      proxy.awaitFault();

      assertThat(texts(storage)).containsExactly(text);
    }
  }

  @Test
  void aKeyWithoutItsMessageDoesNotEndASearch() {
    try (Storage storage = store.open()) {
      for (int i = 0; i < 5; i++) {
        write(
                storage,
                new Mutation.Append(
                    TestStore.QUEUE, SampleMessages.indexed(TestStore.QUEUE, "m" + i, "k", "k")))
            .join();
      }
      admin.view(MQ_MESSAGE).delete(null, MQ_MESSAGE.key(store.options().store(), 1, 4L));
      append(storage, "without a key").join();

      MessageIndex.Answer answer =
          storage
              .index()
              .find(
                  new MessageIndex.Query(
                      "orders",
                      MessageIndex.Field.KEY,
                      "k",
                      0,
                      Long.MAX_VALUE,
                      3,
                      Optional.empty()));

      assertThat(answer.messages()).map(Message::queueOffset).containsExactly(3L, 2L, 1L);
      assertThat(answer.continuation()).isPresent();
    }
  }

  @Test
  void aDeletedMessageThatALateRequestRestoresIsNotCountedTwice() {
    Tuple key = MQ_MESSAGE.key(store.options().store(), 1, 0L);
    try (Storage storage = store.open()) {
      append(storage, "m0").join();
      Tuple row = admin.view(MQ_MESSAGE).get(null, key);
      write(storage, new Mutation.Trim(TestStore.QUEUE, 1)).join();
      storage.maintenance().retain();
      append(storage, "m1").join();
      admin.view(MQ_MESSAGE).upsert(null, row);
    }

    try (Storage storage = store.open()) {
      storage.maintenance().retain();
      assertThat(storage.maintenance().statistics()).containsEntry("visible-messages", 1L);
      assertThat(admin.view(MQ_MESSAGE).get(null, key)).isNull();
    }
  }

  @Test
  void aWrongByteCounterDoesNotMakeTheRetentionDeleteNewMessages() {
    store.open().close();
    admin
        .view(MQ_STORE)
        .upsert(null, admin.view(MQ_STORE).get(null, storeKey()).set("visible_bytes", -1_000_000L));

    try (Storage storage = store.open()) {
      append(storage, "m0").join();
      storage.maintenance().retain();
      assertThat(texts(storage)).containsExactly("m0");
    }
  }

  @Test
  void aMissingQueueIsReportedAsCorrupt() {
    try (Storage storage = store.open()) {
      append(storage, "m0").join();
    }
    admin
        .view(IgniteTable.MQ_QUEUE)
        .delete(null, IgniteTable.MQ_QUEUE.key(store.options().store(), 1));

    assertThatThrownBy(store::open).hasMessageContaining("only 0 of the 1 queues");
  }

  @Test
  void anotherServerReadsEachAcknowledgedRowAtOnce() {
    try (SharedStore one = store.share();
        SharedStore two = store.share();
        Storage storage = one.open(one.leases().acquire(0, "a", LONG).orElseThrow())) {
      List<Bytes> keys = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        keys.add(Bytes.utf8("k" + i));
        storage
            .write(WriteBatch.of(new Mutation.Put("t", keys.getLast(), Bytes.EMPTY)))
            .toCompletableFuture()
            .join();
        assertThat(
                i % 2 == 0
                    ? two.tables(0).scan("t", Bytes.EMPTY, Optional.empty(), 100)
                    : two.tables(0).getAll("t", keys).values())
            .hasSameSizeAs(keys);
      }
    }
  }

  @Test
  void expiredLeasesAreLeftToTheirOwnersAfterAnOutage() {
    ManualTimeSource time = new ManualTimeSource();
    ServerRegister.ServerState self = new ServerRegister.ServerState("b", "b:1", "", true);
    try (SharedStore shared =
        new IgniteStorageProvider()
            .share(store.settings(), new StorageContext(time, Disk.real()), 1)
            .orElseThrow()) {
      assertThat(shared.leases().acquire(0, "a", LONG.negated())).isPresent();
      shared.register().announce(self, LONG);
      time.advance(LONG);
      for (int third = 0; third < 3; third++) {
        shared.register().announce(self, LONG);
        assertThat(shared.leases().acquire(0, "b", LONG)).isEmpty();
        time.advance(LONG.dividedBy(3));
      }
      assertThat(shared.leases().acquire(0, "b", LONG)).isPresent();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lostCommitsAreRecorded(boolean whileOpen) {

    try (Storage storage = store.open()) {
      append(storage, "m0").join();
    }
    long lostPosition;
    Tuple earlier = admin.view(MQ_STORE).get(null, storeKey());
    try (Storage storage = store.open()) {
      lostPosition = append(storage, "lost").join().outcome(0).position();
      if (whileOpen) {
        rewind(earlier);
        TestStore.awaitHealth(storage, StorageHealth::needsReopen);
      }
    }
    if (!whileOpen) {
      rewind(earlier);
    }

    try (Storage storage = store.open()) {
      assertThat(
              RewindRows.decode(
                  storage.tables().scan(RewindRows.TABLE, Bytes.EMPTY, Optional.empty(), 10)))
          .singleElement()
          .satisfies(rewind -> {
            assertThat(rewind.exact()).isEqualTo(whileOpen);
            assertThat(rewind.lostOffsets()).isEqualTo(Map.of(TestStore.QUEUE, "1-1"));
          });
      assertThat(append(storage, "m1").join().outcome(0).position()).isGreaterThan(lostPosition);
      assertThat(texts(storage)).containsExactly("m0", "m1");
    }
  }

  @Test
  void positionsSurviveTheCheckpointAfterARewind() {
    QueueId bulk = new QueueId("bulk", 0);
    WriteBatch checkpoint =
        WriteBatch.of(
            Collections.nCopies(4_096, new Mutation.Append(bulk, SampleMessages.message(bulk, "")))
                .toArray(Mutation[]::new));
    Tuple earlier;
    try (Storage storage = store.open()) {
      append(storage, "m0").join();
      storage.write(checkpoint).toCompletableFuture().join();
      storage.write(WriteBatch.of(checkpoint.mutations().getFirst())).toCompletableFuture().join();
      earlier = admin.view(MQ_STORE).get(null, storeKey()).set("owner", "");
      append(storage, "lost").join();
    }
    rewind(earlier);

    try (Storage storage = store.open()) {
      storage.write(checkpoint).toCompletableFuture().join();
      assertThat(List.of(4_096L, 4_097L, 4_098L))
          .allMatch(position -> storage.log().at(position).isPresent());
    }
  }

  @Test
  void aGroupWhoseCheckpointCannotBeReadIsNotAcknowledged() {
    store.open().close();
    String name = store.options().store();
    StoreReader failing = new StoreReader(admin, name);
    StoreCaches caches = new StoreCaches(0, new StoredDecisions());
    GroupCommitter committer =
        new GroupCommitter(
            new StoreSession(
                admin,
                new StoreReader(admin, name),
                new LockingQueries(admin),
                new RedoLog(admin, name)),
            failing,
            caches,
            new RewindDetector(
                new LastCommitFile(Path.of(""), name),
                CommitMark.NONE,
                caches.heads(),
                new ManualTimeSource()),
            () -> {});
    committer.open(_ -> {});
    GroupCommitter.Group group = committer.begin();
    group.overlay().counters.lastPosition = 4_096;
    failing.close();

    assertThatThrownBy(() -> committer.commit(group, () -> false))
        .isInstanceOf(StorageException.Closed.class);
  }

  /** Two ids, because only the lookup of several keys depends on the observable timestamp. */
  @Test
  void decisionsWhoseResponseIsLostAreNotReversed() {
    List<HoldId> ids = List.of(new HoldId(1, 1), new HoldId(1, 2));
    try (Storage storage = proxied.open()) {
      writeEach(storage, ids, id -> hold(id, "held"));
      proxy.inject(Step.COMMIT_MUTABLE_ROWS, Fault.LOSE_RESPONSE);
      writeEach(storage, ids, Mutation.Discard::new);
      writeEach(storage, ids, Mutation.Release::new);

      assertThat(texts(storage)).isEmpty();
      assertThat(ids)
          .allMatch(id -> storage.escrow().status(id).state() == HoldStatus.State.DISCARDED);
    }
  }

  @Test
  void aChangedBodyIsReportedAsCorrupt() {
    try (Storage storage = store.open()) {
      append(storage, "m0").join();
      RecordView<Tuple> messages = admin.view(MQ_MESSAGE);
      messages.upsert(
          null,
          messages
              .get(null, MQ_MESSAGE.key(store.options().store(), 1, 0L))
              .set("body", new byte[2]));
      append(storage, "m1").join();
      assertThatThrownBy(storage.maintenance()::verify)
          .isInstanceOf(StorageException.Corrupt.class)
          .hasMessageContaining("position 1");
    }
  }

  @Test
  void settingsThatDoNotFitTheStoreAreRefused() {
    store.open().close();
    assertThatThrownBy(store::share).hasMessageContaining("created without shards");
    assertThatThrownBy(store.with("replicas", "3")::open)
        .hasMessageContaining("1 replicas instead of 3");
    assertThatThrownBy(store.with("partitions", "9")::open)
        .hasMessageContaining("has 2 partitions");
    assertThatThrownBy(store.with("schema", "other").with("replicas", "3")::open)
        .hasMessageContaining("too few for 3 replicas");

    TestStore sharded = store.with("store", store.options().store() + "s");
    sharded.share().close();
    assertThatThrownBy(sharded::open).hasMessageContaining("has shards");

    for (int format : List.of(0, 3)) {
      admin
          .view(MQ_STORE)
          .upsert(null, admin.view(MQ_STORE).get(null, storeKey()).set("format_version", format));
      assertThatThrownBy(store::open).hasMessageContaining("has the format " + format);
    }
  }

  @Test
  void aZoneThatPrefersAvailabilityIsRefused() {
    admin.executeScript(
        """
        create zone if not exists lossy (partitions 1, consistency mode 'HIGH_AVAILABILITY') storage profiles ['default'];
        create schema if not exists lossy;
        create table if not exists lossy.mq_store (store varchar primary key, owner varchar) zone lossy;
        """);
    assertThatThrownBy(store.with("schema", "lossy")::open)
        .hasMessageContaining("HIGH_AVAILABILITY");
  }

  @Test
  void aZoneWithTooFewNodesForItsReplicasIsRefused() {
    admin.executeScript(
        """
        create zone if not exists narrow (partitions 2, replicas 3) storage profiles ['default'];
        create schema if not exists narrow;
        create table if not exists narrow.mq_store (store varchar primary key, redo_id varchar) zone narrow;
        insert into narrow.mq_store values ('committed on one node', null);
        """);
    assertThatThrownBy(store.with("schema", "narrow").with("replicas", "3")::open)
        .hasMessageContaining("runs on 1 of Ignite's nodes, too few for 3 replicas");
  }

  private static Mutation hold(HoldId id, String text) {
    return new Mutation.Hold(
        id,
        TestStore.QUEUE,
        SampleMessages.message(TestStore.QUEUE, text),
        HoldKind.DELAY,
        1,
        Bytes.EMPTY);
  }

  private static void writeEach(
      Storage storage, List<HoldId> ids, Function<HoldId, Mutation> mutation) {
    write(storage, ids.stream().map(mutation).toArray(Mutation[]::new)).join();
  }

  private static CompletableFuture<WriteReceipt> write(Storage storage, Mutation... mutations) {
    return storage.write(WriteBatch.of(mutations)).toCompletableFuture();
  }

  private void rewind(Tuple storeRow) {
    assertThat(admin.view(MQ_MESSAGE).delete(null, MQ_MESSAGE.key(store.options().store(), 1, 1L)))
        .isTrue();
    admin.view(MQ_STORE).upsert(null, storeRow);
  }

  private Tuple storeKey() {
    return MQ_STORE.key(store.options().store());
  }
}
