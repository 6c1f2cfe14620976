package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Under a light load, the engine thread writes the log without the writer thread. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class InlineWriteTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  @TempDir Path directory;

  @Test
  void onlyALargeGroupWakesTheWriterThread() {
    Set<Thread> others = Thread.getAllStackTraces().keySet();
    try (StorageFixture fixture = new StorageFixture(new CommitLogEngine(), directory)) {
      Storage storage = fixture.open();
      append(storage, 100);
      Thread writer =
          Thread.getAllStackTraces().keySet().stream()
              .filter(it -> it.getName().equals("commitlog-syncer") && !others.contains(it))
              .findFirst()
              .orElseThrow();
      Awaitility.await().until(() -> writer.getState() == Thread.State.WAITING);
      long before = waitCount(writer);
      for (int i = 0; i < 50; i++) {
        append(storage, 100);
      }
      // A parked thread may wake up spuriously.
      assertThat(waitCount(writer) - before).isLessThan(5);
      long afterSmallGroups = waitCount(writer);
      append(storage, 2 * SyncScheduler.MAX_INLINE_BYTES);
      Awaitility.await().until(() -> waitCount(writer) > afterSmallGroups);
    }
  }

  @Test
  void aFailedInlineWriteIsNotAcknowledgedAndEndsAllWriting() {
    FaultyDisk disk = new FaultyDisk(1);
    try (StorageFixture fixture = new StorageFixture(new CommitLogEngine(), directory).disk(disk)) {
      Storage storage = fixture.open();
      append(storage, 100);
      disk.fail(FaultyDisk.Call.WRITE, 1, FaultyDisk.Repeat.FOREVER);
      assertRefused(storage, 100);
      disk.heal();
      assertRefused(storage, 100);
      assertRefused(storage, 2 * SyncScheduler.MAX_INLINE_BYTES);
      assertThat(fixture.reopen().log().bounds(QUEUE).max()).isEqualTo(1);
    }
  }

  private static void assertRefused(Storage storage, int bodyBytes) {
    assertThatThrownBy(() -> append(storage, bodyBytes))
        .isInstanceOf(CompletionException.class)
        .hasCauseInstanceOf(StorageException.class);
  }

  private static void append(Storage storage, int bodyBytes) {
    WriteBatch batch =
        WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, bodyBytes)));
    assertThat(storage.write(batch).toCompletableFuture().join().applied()).isTrue();
  }

  private static long waitCount(Thread thread) {
    return ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId()).getWaitedCount();
  }
}
