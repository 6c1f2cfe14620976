package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.FullFiles;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Verifies checkpoints of the views on a full disk. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "writes to /dev/full")
class FullCheckpointTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final int HOLDS = 200;

  @TempDir Path directory;

  private final FaultyDisk disk = new FaultyDisk(11);
  private StorageFixture fixture = new StorageFixture(new CommitLogEngine(), Path.of("."));

  @BeforeEach
  void open() {
    fixture = new StorageFixture(new CommitLogEngine(), directory.resolve("store")).disk(disk);
    fixture.open();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /**
   * One file of the checkpoint fails for lack of space, and later files would succeed. RocksDB's
   * automatic recovery would then flush all memtables, and the next start would find decisions that
   * are ahead of the checkpoint's log position.
   */
  @Test
  void aCheckpointThatFindsNoRoomEndsWritingUntilTheRestart() throws Exception {
    for (int i = 0; i < HOLDS; i++) {
      write(hold(i)).join();
    }
    fixture.storage().maintenance().checkpoint();
    for (int i = 0; i < HOLDS / 2; i++) {
      write(new Mutation.Release(new HoldId(1, i))).join();
    }
    FullFiles files = new FullFiles(fixture.directory().resolve("views"));
    files.fill(1);
    assertThatThrownBy(() -> fixture.storage().maintenance().checkpoint())
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("No space");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> health().state() == StorageHealth.State.READ_ONLY);
    assertThat(health().remedy()).contains("restart");
    assertThat(fixture.storage().log().bounds(QUEUE).max()).isEqualTo(HOLDS / 2);
    files.free();

    fixture.reopen();
    assertThat(fixture.storage().log().bounds(QUEUE).max()).isEqualTo(HOLDS / 2);
    for (int i = 0; i < HOLDS; i++) {
      assertThat(fixture.storage().escrow().status(new HoldId(1, i)).state())
          .isEqualTo(i < HOLDS / 2 ? HoldStatus.State.RELEASED : HoldStatus.State.HELD);
    }
    write(new Mutation.Release(new HoldId(1, HOLDS - 1))).join();
  }

  @Test
  void whatWasTakenWhenTheViewsFailIsAnswered() throws Exception {
    write(hold(0)).join();
    FullFiles files = new FullFiles(fixture.directory().resolve("views"));
    files.fill(1000);
    List<CompletableFuture<WriteReceipt>> receipts = new ArrayList<>();
    assertThatThrownBy(() -> fixture.storage().maintenance().checkpoint())
        .isInstanceOf(StorageException.class);
    for (int i = 0; i < HOLDS; i++) {
      receipts.add(write(new Mutation.Put("table", Bytes.utf8("k" + i), Bytes.EMPTY)));
    }
    for (CompletableFuture<WriteReceipt> receipt : receipts) {
      assertThatThrownBy(() -> receipt.get(1, TimeUnit.MINUTES))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(StorageException.Unavailable.class);
    }
    files.free();
  }

  @Test
  void withoutRoomACheckpointWaits() {
    disk.report(1 << 20, 1L << 30);
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !isCheckpointed());
    disk.heal();
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(this::isCheckpointed);
    assertThat(health()).isEqualTo(StorageHealth.UP);
  }

  /** Retention, backups and Raft request checkpoints, and can be the first to find free space. */
  @Test
  void aRequestedCheckpointEndsTheRejectionOfMessages() {
    disk.report(1 << 20, 1L << 30);
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !isCheckpointed());
    for (int i = 0; i < 12; i++) {
      write(new Mutation.Put("table", Bytes.utf8("k"), Bytes.utf8("v".repeat(100_000)))).join();
    }
    assertThat(isCheckpointed()).isFalse();
    assertThatThrownBy(() -> write(hold(0)).join()).hasMessageContaining("room for a checkpoint");

    disk.heal();
    assertThat(isCheckpointed()).isTrue();

    assertThat(write(hold(0)).join().applied()).isTrue();
  }

  /** Changes something and asks for a checkpoint. */
  private boolean isCheckpointed() {
    write(new Mutation.Put("table", Bytes.utf8("k"), Bytes.utf8("v"))).join();
    fixture.storage().maintenance().checkpoint();
    return position("checkpoint-position") == position("applied-position");
  }

  private long position(String name) {
    return fixture.storage().maintenance().statistics().getOrDefault(name, -1L);
  }

  private StorageHealth health() {
    return fixture.storage().maintenance().health();
  }

  private CompletableFuture<WriteReceipt> write(Mutation mutation) {
    return fixture.storage().write(WriteBatch.of(mutation)).toCompletableFuture();
  }

  private static Mutation hold(int number) {
    return new Mutation.Hold(
        new HoldId(1, number),
        QUEUE,
        SampleMessages.message(QUEUE, "held"),
        HoldKind.TRANSACTION,
        1000L + number,
        Bytes.EMPTY);
  }
}
