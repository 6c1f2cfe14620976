package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import io.escrowmq.storage.commitlog.CommitLogEngine;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whether pages really leave the cache depends on the file system, so that is not asserted. */
final class MappedPageCacheTest {

  @Test
  void loadsLargeRangesAtAnyAlignmentUpToTheEndOfAFile(@TempDir Path directory) throws IOException {
    long mib = 1 << 20;
    try (LogSegments segments =
        LogSegments.open(
            Disk.real(),
            directory,
            LogKind.SINGLE,
            new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
            new StallLog(() -> 0))) {
      segments.add(segments.create(0, 7 * mib, 0, _ -> SegmentFactory.Pace.ALLOCATE));
      MappedPageCache cache = new MappedPageCache(segments);

      for (long from : new long[] {0, 3 * mib - 4096, 5 * mib}) {
        cache.load(from, from + 2 * mib);
        assertThat(cache.isResident(from, from + 2 * mib)).isTrue();
      }
      assertThat(segments.first().path()).hasSize(7 * mib);
    }
  }

  @Test
  void loadsRangesAcrossSegmentsAndDroppingChangesNoByte(@TempDir Path directory)
      throws IOException {
    try (StorageFixture fixture = new StorageFixture(new CommitLogEngine(), directory)) {
      fixture.open();
      for (int i = 0; i < 4; i++) {
        QueueId queue = new QueueId("backlog", 0);
        WriteBatch batch =
            WriteBatch.of(new Mutation.Append(queue, SampleMessages.sized(queue, 100_000)));
        fixture.storage().write(batch).toCompletableFuture().join();
      }
    }
    try (LogSegments segments =
        LogSegments.open(
            Disk.real(),
            directory.resolve("log"),
            LogKind.SINGLE,
            new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
            new StallLog(() -> 0))) {
      MappedPageCache cache = new MappedPageCache(segments);
      long from = segments.first().end() - 70_001;
      long to = segments.first().end() + 5_003;
      byte[] before = new byte[(int) CommitLogEngine.SEGMENT_BYTES];
      assertThat(segments.read(0, before, 0, before.length)).isTrue();

      cache.drop(0, Long.MAX_VALUE);
      cache.load(from, to);

      assertThat(cache.isResident(from, to)).isTrue();
      byte[] after = new byte[before.length];
      assertThat(segments.read(0, after, 0, after.length)).isTrue();
      assertThat(after).isEqualTo(before);
      assertThat(cache.isResident(1L << 40, (1L << 40) + 1)).as("beyond the log").isTrue();
    }
  }
}
