package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.rocksdb.files.CloseableStack;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogKind;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.log.LogWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A deferred sync happens even if the following batches ask for none. */
class SyncSchedulerTest {

  private final CloseableStack opened = new CloseableStack();
  private LogDevice device;
  private LogTail tail;
  private SyncScheduler scheduler;

  @BeforeEach
  void deferASync(@TempDir Path directory) throws IOException {
    RecoveredLog log =
        RecoveredLog.open(
            StorageSettings.defaults(directory)
                .withOptions(new CommitLogEngine().options(directory)),
            StorageContext.system(),
            new CommitLogRuntime.EngineKind(LogKind.SINGLE, LogWriter::new),
            new Signal(),
            opened);
    tail = new LogTail(log.segments(), log.preallocator(), 0, CommitLogEngine.SEGMENT_BYTES);
    device = new LogDevice(log.mark(), 0, log.stalls(), () -> {});
    var ring = new FrameRingBuffer<>(1 << 20, SubmittedBatch.PADDING);
    scheduler = new SyncScheduler(ring, new LogWriter(ring, device, 1 << 20, () -> {}), () -> 0);
    assertThat(scheduler.wantsSync(batch(true))).isFalse();
  }

  @AfterEach
  void close() {
    opened.close();
  }

  @Test
  void anUnsyncedBatchCarriesTheDeferredSync() {
    assertThat(scheduler.wantsSync(batch(false))).isTrue();
    assertThat(scheduler.wantsSync(batch(false))).isFalse();
  }

  @Test
  void aBatchWithoutEffectEndsTheDeferral() {
    scheduler.onBatchWithoutEffect(batch(false));
    scheduler.endRound(tail, true);

    assertThat(scheduler.writeInline()).isTrue();
    assertThat(device.syncs()).isOne();
  }

  @Test
  void everyBatchThatAClientAwaitsIsSyncedAtOnce() {
    SubmittedBatch awaited =
        new SubmittedBatch(
            new CompletableFuture<>(), List.of(), List.of(), 0, 0, null, true, false, 0);

    assertThat(scheduler.wantsSync(awaited)).isTrue();
    assertThat(scheduler.wantsSync(awaited)).as("without a deferred sync").isTrue();
  }

  private static SubmittedBatch batch(boolean deferredSync) {
    return new SubmittedBatch(
        new CompletableFuture<>(), List.of(), List.of(), 0, 0, null, deferredSync, deferredSync, 0);
  }
}
