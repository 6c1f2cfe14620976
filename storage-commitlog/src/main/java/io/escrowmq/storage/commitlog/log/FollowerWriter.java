package io.escrowmq.storage.commitlog.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a follower's log past the page cache while the writes are large. No consumer reads from a
 * follower, so filling the page cache would only cost processor time. Small writes use the page
 * cache, which combines them. One thread at a time.
 */
final class FollowerWriter implements AutoCloseable {

  private static final int BUFFER_BYTES = 4 << 20;

  /**
   * The number of writes in the moving average. A single write does not decide, because each change
   * between direct and cached writes reads a block from the device.
   */
  private static final int AVERAGED_WRITES = 8;

  private long averageBytes;
  private boolean probed;
  private @Nullable DirectWriter direct;

  /** Writes and consumes the frames at the end of the log, or leaves all of them in the buffer. */
  void writeIfLarge(LogSegment segment, ByteBuffer frames, long position) throws IOException {
    averageBytes += (frames.remaining() - averageBytes) / AVERAGED_WRITES;
    if (averageBytes < DirectWriter.LARGE_WRITE_BYTES || segment.frames().isRecycled()) {
      close();
      return;
    }
    if (!probed) {
      probed = true;
      direct = create(segment);
    }
    if (direct != null) {
      direct.write(segment, frames, position);
    }
  }

  /** Returns null if {@code direct-io} is set, or if the file system has no direct I/O. */
  private static @Nullable DirectWriter create(LogSegment segment) {
    SegmentAccess access = segment.access();
    if (access.directIo() != DirectIoMode.LARGE_REPLICA_WRITES
        || (access.realDisk() && !DirectWriter.supports(segment.path()))) {
      return null;
    }
    return new DirectWriter(
        new TailCache(BUFFER_BYTES), access.realDisk() ? DirectWriter::openDirect : null);
  }

  /** Closes the file, which retention may delete; the next large write opens its file again. */
  @Override
  public void close() throws IOException {
    if (direct != null) {
      direct.close();
    }
  }
}
