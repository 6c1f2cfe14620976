package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a batch's store time is never earlier than its submission. */
class StoreTimeTest {

  private static final long START_MS = 1_700_000_000_000L;

  @TempDir Path directory;

  @Test
  void aBatchThatComesRightAfterALookAtTheClockIsNotOlderThanItself() throws Exception {
    InterruptedClock clock = new InterruptedClock();
    StorageSettings settings =
        StorageSettings.defaults(directory).withOptions(new CommitLogEngine().options(directory));
    try (Storage storage =
        new CommitLogStorageProvider().open(settings, new StorageContext(clock, Disk.real()))) {
      clock.writeInTheNextLook(storage);
      var _ = storage.write(put()).toCompletableFuture().get(1, TimeUnit.MINUTES);
      WriteReceipt receipt = clock.receipt.get(1, TimeUnit.MINUTES);
      assertThat(receipt.storeTimeMs()).isEqualTo(START_MS + 1_000);
    }
  }

  private static WriteBatch put() {
    return WriteBatch.of(new Mutation.Put("t", Bytes.utf8("k"), Bytes.utf8("v")));
  }

  /** A clock that advances by a second and triggers a write while the engine is reading it. */
  private static final class InterruptedClock implements TimeSource {
    private final AtomicLong nowMs = new AtomicLong(START_MS);
    private final CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    private volatile @Nullable Storage written;

    void writeInTheNextLook(Storage storage) {
      written = storage;
    }

    @Override
    public long nowMs() {
      long seen = nowMs.get();
      Storage storage = written;
      if (storage != null && Thread.currentThread().getName().equals("commitlog-sequencer")) {
        written = null;
        nowMs.addAndGet(1_000);
        storage
            .write(put())
            .whenComplete((answer, failure) -> {
              if (failure == null) {
                receipt.complete(answer);
              } else {
                receipt.completeExceptionally(failure);
              }
            });
      }
      return seen;
    }

    @Override
    public long nanos() {
      return System.nanoTime();
    }
  }
}
