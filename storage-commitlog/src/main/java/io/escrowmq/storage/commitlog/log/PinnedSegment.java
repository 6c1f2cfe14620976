package io.escrowmq.storage.commitlog.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A reference to a segment for zero-copy reads. Until {@link #close()}, the segment is not
 * unmapped, closed or recycled, even if retention deletes it or the store is closed. Only committed
 * ranges may be read. Thread-safe.
 */
public final class PinnedSegment implements AutoCloseable {

  private final LogSegment segment;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Takes over a reference that the caller has acquired. */
  PinnedSegment(LogSegment segment) {
    this.segment = segment;
  }

  /** Returns whether the range lies within this segment. */
  public boolean contains(long position, int length) {
    return position >= segment.base() && position + length <= segment.end();
  }

  /** Returns the offset of a log position in the file of {@link #channel()}. */
  public long fileOffset(long position) {
    return position - segment.base();
  }

  /**
   * Returns whether the bytes at the position should be sent from {@link #channel()}. If not, use
   * {@link #bytes}, which then returns a copy; the channel would be slower or unavailable.
   */
  public boolean isTransferable(long position) {
    return segment.isMapped(position);
  }

  /**
   * Returns a read-only channel for {@code transferTo}. All pins share the channel: the caller must
   * not close it, or use it on a thread that may be interrupted.
   */
  public FileChannel channel() throws IOException {
    checkOpen();
    return segment.transferChannel();
  }

  /** Returns a read-only buffer of the range, which is valid until {@link #close()}. */
  public ByteBuffer bytes(long position, int length) throws IOException {
    checkOpen();
    Objects.checkFromIndexSize(fileOffset(position), length, segment.end() - segment.base());
    if (segment.isMapped(position)) {
      return segment.mapped(position, length).asByteBuffer();
    }
    byte[] copy = new byte[length];
    segment.read(position, copy, 0, length);
    return ByteBuffer.wrap(copy).asReadOnlyBuffer();
  }

  /** Releases the segment, from any thread. Further calls have no effect. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      segment.release();
    }
  }

  private void checkOpen() {
    if (closed.get()) {
      throw new IllegalStateException("the pin of " + segment.path() + " was released");
    }
  }
}
