package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Makes the files of new segments. Each file has its full size, and is synced with its header and
 * its directory entry. Thread-safe.
 */
record SegmentFactory(Disk disk, Path directory, SegmentAccess access) {

  /**
   * The size of each write that zero-fills a new segment. Each write is synced unless the segment
   * is needed urgently, which bounds the delay for the log's own syncs.
   */
  private static final int ZERO_CHUNK_BYTES = 256 * 1024;

  /**
   * The zeros that are written to all new segments. The buffer is shared, because a buffer per
   * segment would live so long that only a full GC would free it.
   */
  private static final ByteBuffer ZEROS =
      ByteBuffer.allocateDirect(ZERO_CHUNK_BYTES).asReadOnlyBuffer();

  /**
   * The number of bytes between syncs while the segment is needed urgently. The steps are large
   * because a slow disk manages only a few syncs per second.
   */
  private static final int URGENT_SYNC_BYTES = 8 * 1024 * 1024;

  /** How the next part of a new segment file is allocated on disk. */
  enum Pace {
    /**
     * Writes zeros and syncs them in small steps. Later syncs of the log then need not update file
     * metadata.
     */
    STEADY,
    /** Writes zeros and syncs them in large steps. */
    URGENT,
    /**
     * Reserves the rest of the file with {@code fallocate}, without writing zeros. Behaves like
     * {@link #URGENT} if {@code fallocate} is unavailable or fails.
     */
    ALLOCATE
  }

  /** Paces the creation of a segment. */
  @FunctionalInterface
  interface CreationPacer {
    /**
     * Blocks until the file should be allocated up to this fraction of its size (0 to 1), and
     * returns how to allocate the next part.
     */
    Pace await(double part) throws IOException;
  }

  /** Creates a segment file that contains only zeros after its header. */
  LogSegment create(Path path, SegmentHeader header, CreationPacer pacer) throws IOException {
    DiskFile file = disk.open(path);
    try {
      fill(path, file, header.capacity(), pacer);
      file.force();
      file.write(header.encode(), 0);
      file.force();
      disk.forceDirectory(directory);
      return new LogSegment(path, header, file, access);
    } catch (IOException e) {
      try {
        file.close();
        Files.deleteIfExists(path);
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  /**
   * Turns a spare file into a segment. The header is durable before the file gets the segment's
   * name, so that no segment ever has old frames without the header that invalidates them.
   */
  LogSegment recycle(Path spare, Path path, SegmentHeader header) throws IOException {
    try {
      // Allocate all blocks, because the file may be sparse if it was the last segment of a
      // restored backup.
      var _ = allocate(spare, header.capacity());
      try (DiskFile file = disk.open(spare)) {
        file.write(header.encode(), 0);
        file.force();
      }
      disk.rename(spare, path);
      disk.forceDirectory(directory);
      return new LogSegment(path, header, disk.open(path), access);
    } catch (IOException e) {
      try {
        Files.deleteIfExists(spare);
        Files.deleteIfExists(path);
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  private void fill(Path path, DiskFile file, long capacity, CreationPacer pacer)
      throws IOException {
    ByteBuffer zeros = ZEROS.duplicate();
    boolean allocationTried = false;
    for (long at = 0; at < capacity; at += ZERO_CHUNK_BYTES) {
      Pace pace = pacer.await((double) at / capacity);
      // A replicated log always tries fallocate first. Such a log is synced only in large steps, so
      // zero-filling would gain nothing.
      if (!allocationTried && (pace == Pace.ALLOCATE || access.kind() == LogKind.REPLICATED)) {
        allocationTried = true;
        if (allocate(path, capacity) && file.size() >= capacity) {
          return;
        }
      }
      zeros.clear().limit((int) Math.min(ZERO_CHUNK_BYTES, capacity - at));
      file.write(zeros, at);
      if (pace == Pace.STEADY || at % URGENT_SYNC_BYTES == 0) {
        file.force();
      }
    }
  }

  private boolean allocate(Path path, long capacity) {
    return access.realDisk() && NativeFiles.allocate(path, capacity);
  }
}
