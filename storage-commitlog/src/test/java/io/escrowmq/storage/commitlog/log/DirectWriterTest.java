package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Direct writes, and reads of the log's end from their cache. */
class DirectWriterTest {

  private static final int CAPACITY = 256 * 1024;
  private static final int CACHE_BYTES = 32 * 1024;
  private static final SegmentOptions DIRECT =
      new SegmentOptions(CAPACITY, 0, DirectIoMode.ALL_WRITES, CACHE_BYTES);

  @TempDir Path directory;

  private final Random random = new Random(Seeds.seed("DirectWriterTest"));

  /** Writes are unaligned, larger than the cache at times, and continue after a restart. */
  @Test
  void readersAndFilesHaveWhatWasWritten() throws IOException {
    byte[] log = new byte[3 * CAPACITY];
    LogSegments segments = open();
    for (int base = 0; base < log.length; base += CAPACITY) {
      segments.add(segments.create(base, CAPACITY, 0, _ -> SegmentFactory.Pace.ALLOCATE));
      segments.checkDirectIo();
      int first = base + SegmentHeader.BYTES;
      for (int end = first; end < base + CAPACITY - 2 * CACHE_BYTES; ) {
        byte[] chunk = new byte[64 * (1 + random.nextInt(random.nextInt(8) == 0 ? 1000 : 50))];
        random.nextBytes(chunk);
        System.arraycopy(chunk, 0, log, end, chunk.length);
        segments.last().append(ByteBuffer.wrap(chunk), end);
        end += chunk.length;
        checkRead(segments, log, Math.max(first, end - random.nextInt(2 * CACHE_BYTES) - 1), end);
        if (end - chunk.length == first || random.nextInt(10) == 0) {
          segments.close();
          segments = open();
        }
      }
    }
    for (LogSegment segment : segments.all()) {
      assertThat(Arrays.copyOfRange(Files.readAllBytes(segment.path()), 4096, CAPACITY))
          .isEqualTo(Arrays.copyOfRange(log, (int) segment.firstFrame(), (int) segment.end()));
    }
    segments.close();
  }

  private static void checkRead(LogSegments segments, byte[] log, int from, int end)
      throws IOException {
    byte[] expected = Arrays.copyOfRange(log, from, end);
    byte[][] read = {new byte[expected.length]};
    assertThat(segments.read(new long[] {from}, read)).isOne();
    assertThat(read[0]).isEqualTo(expected);
    try (PinnedSegment pin = segments.pin(from).orElseThrow()) {
      assertThat(pin.bytes(from, expected.length)).isEqualTo(ByteBuffer.wrap(expected));
      assertThat(pin.isTransferable(end - 1)).as("the end is read from the cache").isFalse();
    }
  }

  @Test
  void theCacheSpansTheGapBetweenSegments() {
    TailCache cache = new TailCache(CACHE_BYTES);
    cache.skipTo(4096);
    assertThat(cache.contains(0)).as("bytes before the first write are unknown").isFalse();
    var _ = cache.append(ByteBuffer.wrap(new byte[] {7}));
    cache.skipTo(3 * 4096);
    byte[] read = {1, 1};
    assertThat(cache.read(4096, read, 0, 2)).isTrue();
    assertThat(read).containsExactly(7, 0);
  }

  @Test
  void aReaderNeverGetsBytesThatWereOverwrittenDuringItsRead() {
    TailCache cache = new TailCache(2 * TailCache.BLOCK_BYTES);
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          byte[] block = new byte[TailCache.BLOCK_BYTES];
          for (int i = 0; i < 20_000; i++) {
            Arrays.fill(block, (byte) i);
            var _ = cache.append(ByteBuffer.wrap(block));
          }
        });
    byte[] read = new byte[TailCache.BLOCK_BYTES];
    byte[] expected = new byte[read.length];
    while (!writer.isDone()) {
      long oldest = cache.end() / read.length - 2;
      if (cache.read(oldest * read.length, read, 0, read.length)) {
        Arrays.fill(expected, (byte) oldest);
        assertThat(Arrays.mismatch(read, expected)).isEqualTo(-1);
      }
    }
    writer.join();
  }

  @Test
  void aFileSystemWithoutDirectIoIsRefusedWithCauseAndRemedy() throws IOException {
    try (LogSegments segments =
            LogSegments.open(
                Disk.real(),
                directory,
                LogKind.SINGLE,
                new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
                new StallLog(() -> 0));
        DirectWriter writer =
            new DirectWriter(
                new TailCache(CACHE_BYTES),
                file -> {
                  throw new FileSystemException(file.toString(), null, "Invalid argument");
                })) {
      segments.add(segments.create(0, CAPACITY, 0, _ -> SegmentFactory.Pace.URGENT));
      assertThatThrownBy(() -> writer.probe(segments.last()))
          .hasMessageContaining(directory + " refuses direct I/O")
          .hasMessageContaining("Invalid argument")
          .isInstanceOfSatisfying(
              StorageException.Unavailable.class,
              refusal -> assertThat(refusal.remedy()).contains("direct-io to false"));
    }
  }

  private LogSegments open() throws IOException {
    return LogSegments.open(Disk.real(), directory, LogKind.SINGLE, DIRECT, new StallLog(() -> 0));
  }
}
