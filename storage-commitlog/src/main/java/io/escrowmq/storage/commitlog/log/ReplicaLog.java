package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The log of one member of a replicated store. It writes replicated frames and segments at their
 * assigned positions, and skips data that it already has from before a restart.
 *
 * <p>The end of the log is always the end of a frame: the header of a new segment is not counted
 * until the segment has a frame. Confined to one thread.
 */
public final class ReplicaLog implements AutoCloseable {

  private final LogSegments segments;
  private final SegmentPreallocator preallocator;
  private final LogDevice device;
  private final NextSegmentPacer pacer;
  private final long maxUnsyncedBytes;
  private final FollowerWriter followerWriter = new FollowerWriter();

  /**
   * Creates a log that continues at the end of the device's log.
   *
   * @param segmentBytes the expected maximum segment size; starting a segment of another size takes
   *     longer
   * @param maxUnsyncedBytes a write that leaves more unsynced bytes than this waits for a sync,
   *     because a later sync would occupy the device for too long
   */
  public ReplicaLog(
      LogSegments segments,
      SegmentPreallocator preallocator,
      LogDevice device,
      long segmentBytes,
      long maxUnsyncedBytes) {
    this.segments = segments;
    this.preallocator = preallocator;
    this.device = device;
    this.pacer = new NextSegmentPacer(segments, preallocator, segmentBytes);
    this.maxUnsyncedBytes = maxUnsyncedBytes;
  }

  /** Returns the position after the last frame; 0 if there is none. */
  public long end() {
    return device.written();
  }

  /**
   * Starts a segment, unless the log already has it.
   *
   * @param storeId the id of the store that started the segment; a log without frames adopts this
   *     id
   * @return the position of the segment's first frame
   * @throws StorageException if there is currently no space for the segment; the call then has no
   *     effect
   */
  public long begin(long storeId, long base, long capacity) throws IOException {
    if (device.written() == 0 && storeId != segments.storeId()) {
      preallocator.deleteFrom(0);
      segments.adopt(storeId);
    }
    if (base + capacity <= segments.firstPosition()) {
      // After a restart, retention can delete a segment before its entry is applied again.
      return base + SegmentHeader.BYTES;
    }
    Optional<LogSegment> existing = segments.at(base).filter(found -> found.base() == base);
    if (existing.isPresent() && existing.get().end() - base == capacity) {
      return existing.get().firstFrame();
    }
    if (base != device.written()) {
      throw mismatch("an unexpected segment of " + capacity + " bytes begins", base);
    }
    // Delete any local segments from this position on. They were preallocated with this member's
    // own size settings, or were started by this member and never replicated.
    preallocator.deleteFrom(base);
    LogSegment begun = preallocator.await(base, capacity);
    segments.add(begun);
    pacer.begin(begun.firstFrame());
    return begun.firstFrame();
  }

  /**
   * Verifies and decodes the frames that end after the log position {@code after}, and skips the
   * earlier ones.
   *
   * @param frames complete frames, from the buffer's position to its limit
   * @param position the log position of the first frame
   * @throws StorageException.Corrupt if a frame is damaged, or belongs to another store or position
   */
  public List<LogFrame> decode(ByteBuffer frames, long position, long after) {
    List<LogFrame> decoded = new ArrayList<>();
    ByteBuffer view = frames.duplicate().clear();
    walk(
        frames,
        position,
        (at, from, length) -> {
          if (from + length > after) {
            Optional<LogFrame> frame =
                FrameDecoder.headerValid(view, at, frames.limit() - at, 0)
                    ? FrameDecoder.decode(view, at, length)
                    : Optional.empty();
            decoded.add(frame.orElseThrow(() -> mismatch("a damaged frame starts", from)));
          }
        });
    return decoded;
  }

  /**
   * Writes the frames at a position and skips those that the log already has. Syncs only if too
   * many bytes are unsynced. Returns the position after the frames.
   *
   * @param following whether another member created the frames, and serves their consumers
   */
  public long write(ByteBuffer frames, long position, boolean following) throws IOException {
    long written = device.written();
    int[] start = {frames.limit()};
    long[] first = {position};
    long end =
        walk(
            frames,
            position,
            (at, from, length) -> {
              if (from + length > written && start[0] == frames.limit()) {
                start[0] = at;
                first[0] = from;
              }
            });
    if (end > written) {
      if (segments.endBefore(first[0]) != written) {
        throw mismatch("a non-contiguous frame starts", first[0]);
      }
      LogSegment segment =
          segments.at(position).orElseThrow(() -> mismatch("there is no segment", position));
      ByteBuffer unwritten = frames.duplicate().position(start[0]);
      if (following) {
        followerWriter.writeIfLarge(segment, unwritten, first[0]);
      } else {
        followerWriter.close();
      }
      device.write(segment, unwritten, first[0], end);
      if (end - device.durable() > maxUnsyncedBytes) {
        device.forceWritten();
      }
    }
    return end;
  }

  /**
   * Preallocates the next segment in the background. Only followers call this method; a leader's
   * {@link LogTail} does the same.
   */
  public void prepareNextSegment() {
    long end = device.written();
    segments.at(end - 1).filter(_ -> end > 0).ifPresent(active -> pacer.filled(active, end));
  }

  @Override
  public void close() {
    try {
      followerWriter.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the log's last segment", e);
    }
  }

  /** Visits each frame of a buffer. */
  @FunctionalInterface
  private interface Visitor {
    void frame(int at, long position, int length);
  }

  private long walk(ByteBuffer frames, long position, Visitor visitor) {
    ByteBuffer view = frames.duplicate();
    int at = frames.position();
    long end = position;
    while (at < frames.limit()) {
      int available = frames.limit() - at;
      int length =
          available < FrameLayout.DECISIONS
              ? -1
              : FrameDecoder.claimedLength(view, at, end, segments.storeId());
      int bytes = length > 0 && FrameDecoder.isPad(view, at) ? FrameLayout.ALIGNMENT : length;
      if (bytes <= 0 || bytes > available) {
        throw mismatch("no frame of this store starts", end);
      }
      visitor.frame(at, end, length);
      at += bytes;
      end += length;
    }
    return end;
  }

  private StorageException.Corrupt mismatch(String problem, long position) {
    return new StorageException.Corrupt(
        ("the replicated data does not fit this member's log, which ends at %s: %s at"
                + " position %s")
            .formatted(device.written(), problem, position));
  }
}
