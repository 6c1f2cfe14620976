package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The engine records a slow sync before it completes the writes that waited for the sync. */
class SlowSyncTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final long SYNC_MS = 30;

  @Test
  void aSlowSyncExplainsTheDelayOfItsWrite(@TempDir Path directory) {
    ManualTimeSource time = new ManualTimeSource();
    try (StorageFixture fixture =
        new StorageFixture(new CommitLogEngine(), directory).clock(time).disk(new SlowDisk(time))) {
      Storage storage = fixture.open();
      var stalls = storage.maintenance().stalls().orElseThrow();

      var cause =
          storage
              .write(WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, 100))))
              .thenApply(_ -> stalls.causeOfDelay(SYNC_MS * 1_000_000));

      assertThat(cause.toCompletableFuture().join()).isEqualTo(StallCause.DISK);
    }
  }

  private record SlowDisk(ManualTimeSource time) implements Disk {
    @Override
    public DiskFile open(Path file) throws IOException {
      return new SlowFile(Disk.real().open(file), time);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
      Disk.real().forceDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) {
      return 1L << 40;
    }

    @Override
    public long totalBytes(Path directory) {
      return 1L << 40;
    }
  }

  private record SlowFile(DiskFile file, ManualTimeSource time) implements DiskFile {
    @Override
    public void force() {
      time.advanceMs(SYNC_MS);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      file.write(source, position);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return file.read(target, position);
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
