package io.escrowmq.storage.commitlog.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * How the segments of one log are appended to and read. One thread appends at a time; the other
 * methods are thread-safe.
 *
 * @param realDisk false on a test's simulated disk, which mappings and system calls would bypass
 * @param direct null if the log is written through the page cache
 */
record SegmentAccess(
    LogKind kind, boolean realDisk, DirectIoMode directIo, @Nullable DirectWriter direct) {

  private static final int PAGE_BYTES = 4096;
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(64 * 1024).asReadOnlyBuffer();

  /**
   * Writes sealed frames at the end of the log. On a single node, the frames for a recycled segment
   * are converted in place, which changes the caller's buffer.
   */
  void append(LogSegment segment, ByteBuffer frames, long position) throws IOException {
    if (!frames.hasRemaining()) {
      return;
    }
    if (!segment.frames().isRecycled()) {
      // A replica's segments are not zero-filled, and the kernel does not read unwritten blocks.
      if (kind == LogKind.SINGLE) {
        clearLastPage(segment, position, position + frames.remaining());
      }
      write(segment, frames, position);
      return;
    }
    // A replica converts a copy of the frames, because the original buffer is also sent to other
    // members. A replica has a recycled segment only if its log began as the log of a single node.
    ByteBuffer stored =
        kind == LogKind.SINGLE
            ? frames
            : ByteBuffer.allocate(frames.remaining()).put(frames).flip();
    long end = position + stored.remaining();
    boolean endsSegment = segment.frames().toStoredForm(stored);
    clearLastPage(segment, position, end);
    write(segment, stored, position);
    // After a padding frame, fill the rest of the recycled segment with zeros. Otherwise deleted
    // messages would remain there and end up in backups.
    for (long at = end; endsSegment && at < segment.end(); at += ZEROS.capacity()) {
      write(segment, ZEROS.slice(0, (int) Math.min(ZEROS.capacity(), segment.end() - at)), at);
    }
  }

  /** Returns whether direct I/O is on and the position is in the {@code TailCache}. */
  boolean isCached(long position) {
    return direct != null && direct.cache().contains(position);
  }

  /**
   * Copies a range of the log from the {@code TailCache} of direct I/O. Returns false if the range
   * is not there.
   */
  boolean readCached(long position, byte[] target, int at, int length) {
    return direct != null && direct.cache().read(position, target, at, length);
  }

  private void write(LogSegment segment, ByteBuffer source, long position) throws IOException {
    if (direct == null) {
      segment.write(source, position);
    } else {
      direct.write(segment, source, position);
    }
  }

  /**
   * Fills the last page of a write with zeros if the write starts that page but does not fill it.
   * The kernel would otherwise read the page's old content from the device before the partial
   * write.
   */
  private void clearLastPage(LogSegment segment, long position, long end) throws IOException {
    long page = end & -PAGE_BYTES;
    if (direct == null && page >= position && page < end) {
      segment.write(ZEROS.slice(0, PAGE_BYTES), page);
    }
  }
}
