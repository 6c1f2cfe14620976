package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import io.escrowmq.spi.storage.testkit.SyncRecorder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The syncs that no receipt waits for. */
class CommitLogSyncTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  @TempDir Path directory;
  private final FaultyDisk disk = new FaultyDisk(1);
  private StorageFixture store;

  @BeforeEach
  void create() {
    store = new StorageFixture(new CommitLogEngine(), directory.resolve("store")).disk(disk);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void theDirectoriesOfANewStoreAreSynced() throws IOException {
    try (SyncRecorder syncs = new SyncRecorder(directory)) {
      store.open();

      assertThat(syncs.take()).containsSubsequence("", "store/log", "store");
    }
  }

  @Test
  void anUnsyncedBatchIsSyncedInTheBackground() throws IOException {
    Maintenance maintenance = store.open().maintenance();
    long position = appendUnsynced(100).join().outcome(0).position();

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> maintenance.statistics().get("durable-position") > position);

    assertThat(messagesAfterPowerCut()).isOne();
  }

  @Test
  void aCheckpointSyncsTheLogThatItCovers() throws IOException {
    store.open();
    appendUnsynced(100).join();

    store.storage().maintenance().checkpoint();

    assertThat(messagesAfterPowerCut()).isOne();
  }

  @Test
  void noCheckpointCoversALogWhoseSyncHasFailed() throws IOException {
    store.open();
    disk.fail(FaultyDisk.Call.FORCE, 1, FaultyDisk.Repeat.FOREVER);
    // The background sync may fail the store before the receipt.
    appendUnsynced(100).exceptionally(_ -> null).join();
    store.close();
    disk.heal();

    assertThat(messagesAfterPowerCut()).isZero();
  }

  @Test
  void aSnapshotSyncsTheLogThatItContains() throws IOException {
    store.open();
    appendUnsynced(100).join();

    var _ = snapshot();

    assertThat(messagesAfterPowerCut()).isOne();
  }

  /** The views have no write-ahead log, so only an atomic flush keeps them at one log position. */
  @Test
  void rocksDbFlushesAllViewsAtomically() throws IOException {
    store.open();

    try (Stream<Path> files = Files.list(store.directory().resolve(RecoveredLog.VIEWS))) {
      assertThat(files.filter(it -> it.getFileName().toString().matches("OPTIONS-[0-9]+")))
          .isNotEmpty()
          .allSatisfy(options -> assertThat(options).content().contains("atomic_flush=true"));
    }
  }

  private Path snapshot() throws IOException {
    Path copy = directory.resolve("copy");
    var _ = ((Snapshots.OfFiles) store.storage().snapshots().orElseThrow()).write(copy);
    return copy;
  }

  private CompletableFuture<WriteReceipt> appendUnsynced(int bytes) {
    Mutation append = new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, bytes));
    return store
        .storage()
        .write(new WriteBatch(List.of(append), Optional.of(Durability.WRITTEN)))
        .toCompletableFuture();
  }

  private long messagesAfterPowerCut() throws IOException {
    disk.cutPower();
    store.close();
    disk.restorePowerWithoutUnsyncedData();
    return store.open().log().bounds(QUEUE).max();
  }
}
