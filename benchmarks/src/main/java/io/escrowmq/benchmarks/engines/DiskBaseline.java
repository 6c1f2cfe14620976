package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.LoadResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * The disk baseline: a minimal program that repeatedly writes a block into preallocated space and
 * syncs it.
 */
public final class DiskBaseline {

  private static final int FILE_BYTES = 256 * 1024 * 1024;

  private final Path file;

  public DiskBaseline(Path directory) {
    this.file = directory.resolve("raw-probe");
  }

  /** Writes blocks of the given size, either syncing after each block or never. */
  public LoadResult measure(int blockBytes, boolean sync, Duration length) throws IOException {
    ByteBuffer block = ByteBuffer.allocateDirect(blockBytes);
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      preallocate(channel);
      Histogram latency = new Histogram(3);
      long start = System.nanoTime();
      long end = start + length.toNanos();
      long now = start;
      long position = 0;
      long operations = 0;
      while (now < end) {
        channel.write(block.clear(), position);
        if (sync) {
          channel.force(false);
        }
        position = position + 2L * blockBytes > FILE_BYTES ? 0 : position + blockBytes;
        operations++;
        long after = System.nanoTime();
        latency.recordValue(after - now);
        now = after;
      }
      return new LoadResult(operations, operations * blockBytes, now - start, latency);
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private static void preallocate(FileChannel channel) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocateDirect(1024 * 1024);
    for (long at = 0; at < FILE_BYTES; at += zeros.capacity()) {
      channel.write(zeros.clear(), at);
    }
    channel.force(true);
  }
}
