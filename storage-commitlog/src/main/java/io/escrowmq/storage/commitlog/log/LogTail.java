package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Assigns log positions to frames, and rolls to the next segment. Confined to the engine thread.
 */
public final class LogTail {

  private final LogSegments segments;
  private final SegmentPreallocator preallocator;
  private final NextSegmentPacer pacer;
  private LogSegment active;
  private long position;

  /**
   * Creates a tail at {@code position}, the end of the log. Each new segment is twice as large as
   * the previous one, up to {@code segmentBytes}.
   */
  public LogTail(
      LogSegments segments, SegmentPreallocator preallocator, long position, long segmentBytes) {
    this.segments = segments;
    this.preallocator = preallocator;
    this.pacer = new NextSegmentPacer(segments, preallocator, segmentBytes);
    this.active = segments.at(position).orElseGet(segments::last);
    this.position = Math.max(position, active.firstFrame());
  }

  public LogSegment active() {
    return active;
  }

  /** Returns the position of the next frame, provided that the frame fits. */
  public long position() {
    return position;
  }

  /** Returns whether the frame fits into the active segment. */
  public boolean hasRoom(long frameBytes) {
    return position + frameBytes <= active.end();
  }

  /**
   * Rolls to the next segment if that is prepared and large enough; otherwise starts preparing it.
   *
   * @param pad receives the padding frame that must be written at the end of the old segment
   * @return false if the next segment is not ready yet
   */
  public boolean roll(int frameBytes, long storeTimeMs, PadHandler pad) throws IOException {
    long capacity = pacer.capacityAfter(active, frameBytes);
    LogSegment following = segments.at(active.end()).orElse(null);
    if (following != null
        && following.end() - following.base() < SegmentHeader.BYTES + (long) frameBytes) {
      preallocator.deleteFrom(following.base());
      following = null;
    }
    if (following == null) {
      following = preallocator.take(active.end(), capacity);
      if (following == null) {
        return false;
      }
      segments.add(following);
    }
    if (position < active.end()) {
      pad.pad(active, position, padFrame(storeTimeMs));
    }
    active = following;
    position = following.firstFrame();
    pacer.begin(position);
    return true;
  }

  /** Receives the padding frame that ends a segment. */
  @FunctionalInterface
  public interface PadHandler {
    void pad(LogSegment segment, long position, ByteBuffer frame);
  }

  /** Advances past a frame. The next segment is prepared while the active one fills. */
  public void advance(int frameBytes) {
    position += frameBytes;
    pacer.filled(active, position);
  }

  /** Returns the failure to prepare the next segment, if any. */
  public Optional<StorageException> failure() {
    return preallocator.failure();
  }

  private ByteBuffer padFrame(long storeTimeMs) {
    ByteBuffer frame = ByteBuffer.allocateDirect(FrameLayout.ALIGNMENT);
    FrameSealer sealer = new FrameSealer(frame, segments.storeId());
    sealer.pad(0, (int) (active.end() - position), position, storeTimeMs);
    return frame;
  }
}
