package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Assigns log positions to frames, and rolls to the next segment. Sequencer only.
 */
public final class LogTail {

  private final Segments segments;
  private final SegmentSupply supply;
  private final NextSegment next;
  private Segment active;
  private long position;

  /**
   * Creates a tail at the end of the log, whose segments grow up to the given size.
   */
  public LogTail(Segments segments, SegmentSupply supply, long position, long segmentBytes) {
    this.segments = segments;
    this.supply = supply;
    this.next = new NextSegment(segments, supply, segmentBytes);
    this.active = segments.at(position).orElseGet(segments::last);
    this.position = Math.max(position, active.firstFrame());
  }

  public Segment active() {
    return active;
  }

  /**
   * Returns the position of the next frame, provided that the frame fits.
   */
  public long position() {
    return position;
  }

  /**
   * Returns whether the frame fits into the active segment.
   */
  public boolean hasRoom(long frameBytes) {
    return position + frameBytes <= active.end();
  }

  /**
   * Rolls to the next segment if that is prepared and large enough; otherwise starts preparing it.
   * @param pad receives the padding frame that must be written at the end of the old segment
   * @return false if the next segment is not ready yet
   */
  public boolean roll(int frameBytes, long storeTimeMs, PadHandler pad) throws IOException {
    long capacity = next.capacityAfter(active, frameBytes);
    Segment following = segments.at(active.end()).orElse(null);
    if (following != null
        && following.end() - following.base() < SegmentHeader.BYTES + (long) frameBytes) {
      segments.delete(following);
      following = null;
    }
    if (following == null) {
      following = supply.take(active.end(), capacity);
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
    next.begin(position);
    return true;
  }

  /**
   * Receives the padding frame that ends a segment.
   */
  @FunctionalInterface
  public interface PadHandler {
    void pad(Segment segment, long position, ByteBuffer frame);
  }

  /**
   * Advances past a frame. The next segment is prepared while the active one fills.
   */
  public void advance(int frameBytes) {
    position += frameBytes;
    next.filled(active, position);
  }

  /**
   * Returns the failure to prepare the next segment, if any.
   */
  public Optional<StorageException> failure() {
    return supply.failure();
  }

  private ByteBuffer padFrame(long storeTimeMs) {
    ByteBuffer frame = ByteBuffer.allocateDirect(FrameLayout.ALIGNMENT);
    FrameSealer sealer = new FrameSealer(frame, segments.storeId());
    sealer.pad(0, (int) (active.end() - position), position, storeTimeMs);
    return frame;
  }
}
