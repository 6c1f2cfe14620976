package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads frames in order and verifies each. Reads the files in large blocks. Not thread-safe. */
public final class LogScanner {

  private static final int CHUNK_BYTES = 4 * 1024 * 1024;

  /** Receives each valid frame, whose bytes are valid only during the call. */
  @FunctionalInterface
  public interface FrameHandler {
    void frame(LogFrame frame);
  }

  private final LogSegments segments;
  private ByteBuffer buffer = ByteBuffer.allocateDirect(CHUNK_BYTES);
  private long bufferFrom;
  private int bufferLength;
  private long position;

  /**
   * Creates a scanner at the position, which must be the start of a frame or the end of the log.
   */
  public LogScanner(LogSegments segments, long from) {
    this.segments = segments;
    this.position = from;
  }

  /** Returns the scan position, which is the end of the last valid frame. */
  public long position() {
    return position;
  }

  /**
   * Passes frames to the handler until one ends at or after the limit. Returns false if a valid
   * frame is missing before the limit.
   */
  public boolean scan(long limit, FrameHandler handler) throws IOException {
    while (position < limit) {
      Optional<LogSegment> segment = segments.at(position);
      if (segment.isEmpty()) {
        return false;
      }
      if (position == segment.get().base()) {
        position = segment.get().firstFrame();
        continue;
      }
      Optional<LogFrame> frame = frameAt(segment.get(), position);
      if (frame.isEmpty()) {
        return false;
      }
      handler.frame(frame.get());
      position = frame.get().end();
    }
    return true;
  }

  /**
   * Describes the data after the last valid frame: whether it contains the remains of a write, and
   * the highest position that a later valid frame header records as durable.
   */
  public record Remainder(boolean damaged, long provenDurable) {}

  /** Inspects all data after the last valid frame. */
  public Remainder remainder() throws IOException {
    return remainder(Long.MAX_VALUE);
  }

  /**
   * Looks for remains of a write only in one group, and a few more megabytes, after the last valid
   * frame.
   */
  public boolean isFollowedByData(long groupSpanBytes) throws IOException {
    return remainder(position + groupSpanBytes + CHUNK_BYTES).damaged();
  }

  private Remainder remainder(long limit) throws IOException {
    boolean damaged = false;
    long proven = 0;
    for (LogSegment segment : segments.all()) {
      if (segment.end() <= position) {
        continue;
      }
      long at = Math.max(position, segment.firstFrame());
      while (at < Math.min(segment.end(), limit)) {
        load(segment, at, (int) Math.min(CHUNK_BYTES, segment.end() - at));
        for (int i = 0; i < bufferLength; i += FrameLayout.ALIGNMENT) {
          if (!isUnused(segment, i)) {
            damaged = true;
            proven = Math.max(proven, provenBy(segment, bufferFrom + i, i));
          }
        }
        at = bufferFrom + bufferLength;
      }
    }
    return new Remainder(damaged, proven);
  }

  /** Overwrites the remains of writes after the last valid frame with zeros, and syncs. */
  public void truncate() throws IOException {
    ByteBuffer zeros = ByteBuffer.allocateDirect(CHUNK_BYTES);
    for (LogSegment segment : segments.all()) {
      long at = Math.max(position, segment.firstFrame());
      while (at < segment.end()) {
        load(segment, at, (int) Math.min(CHUNK_BYTES, segment.end() - at));
        if (!isUnused(segment)) {
          zeros.clear().limit(bufferLength);
          segment.write(zeros, at);
        }
        at += bufferLength;
      }
      if (segment.end() > position) {
        segment.force();
      }
    }
    bufferLength = 0;
  }

  /**
   * Rewrites the frames from a position to the last valid frame unchanged, and syncs them. A sync
   * alone is not enough: after a failed sync, the operating system may consider pages clean that
   * never reached the disk.
   */
  public void rewrite(long from) throws IOException {
    for (LogSegment segment : segments.all()) {
      long at = Math.max(from, segment.firstFrame());
      long end = Math.min(position, segment.end());
      boolean touched = at < end;
      while (at < end) {
        load(segment, at, (int) Math.min(CHUNK_BYTES, end - at));
        segment.write(buffer.duplicate().clear().limit(bufferLength), at);
        at += bufferLength;
      }
      if (touched) {
        segment.force();
      }
    }
  }

  /** Returns an error that describes the damage at the scan position. */
  public StorageException.Corrupt damage() {
    String file = segments.at(position).map(found -> found.path().toString()).orElse("the log");
    long base = segments.at(position).map(LogSegment::base).orElse(0L);
    return new StorageException.Corrupt(
        "%s is damaged at byte %s (log position %s), in data that was acknowledged"
            .formatted(file, position - base, position));
  }

  private Optional<LogFrame> frameAt(LogSegment segment, long at) throws IOException {
    int header = (int) Math.min(FrameLayout.ALIGNMENT, segment.end() - at);
    int index = ensure(segment, at, header);
    SegmentFrameCodec frames = segment.frames();
    int length = frames.claimedLength(buffer, index, at);
    if (length < 0 || length > segment.end() - at) {
      return Optional.empty();
    }
    if (FrameDecoder.isPad(buffer, index)) {
      return frames.headerValid(buffer, index, FrameLayout.ALIGNMENT)
          ? FrameDecoder.decode(buffer, index, length)
          : Optional.empty();
    }
    index = ensure(segment, at, length);
    return frames.headerValid(buffer, index, length) && frames.recordsBelong(buffer, index, length)
        ? FrameDecoder.decode(buffer, index, length)
        : Optional.empty();
  }

  /** Loads the bytes if necessary, and returns their index in the buffer. */
  private int ensure(LogSegment segment, long at, int length) throws IOException {
    boolean loaded = at >= bufferFrom && at + length <= bufferFrom + bufferLength;
    if (!loaded) {
      load(segment, at, (int) Math.min(Math.max(CHUNK_BYTES, length), segment.end() - at));
    }
    return (int) (at - bufferFrom);
  }

  private void load(LogSegment segment, long at, int length) throws IOException {
    if (buffer.capacity() < length) {
      buffer = ByteBuffer.allocateDirect(length);
    }
    buffer.clear().limit(length);
    segment.readFully(buffer, at);
    buffer.clear();
    bufferFrom = at;
    bufferLength = length;
  }

  private boolean isUnused(LogSegment segment) {
    for (int i = 0; i < bufferLength; i += FrameLayout.ALIGNMENT) {
      if (!isUnused(segment, i)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the 64 bytes at the buffer index show no trace of an interrupted write. In a
   * new segment, the bytes must be zeros. A recycled segment is full of old data, so there only a
   * frame header with the right position counts as a trace. That is enough, because records are
   * never read without their frame header.
   */
  private boolean isUnused(LogSegment segment, int index) {
    SegmentFrameCodec frames = segment.frames();
    return frames.isRecycled()
        ? frames.claimedLength(buffer, index, bufferFrom + index) < 0
        : isZero(index);
  }

  private boolean isZero(int index) {
    for (int i = index; i < index + FrameLayout.ALIGNMENT; i += Long.BYTES) {
      if (buffer.getLong(i) != 0) {
        return false;
      }
    }
    return true;
  }

  private long provenBy(LogSegment segment, long at, int index) {
    int length = segment.frames().claimedLength(buffer, index, at);
    boolean inside = length > 0 && length <= segment.end() - at;
    int available = bufferLength - index;
    return inside && segment.frames().headerValid(buffer, index, available)
        ? FrameDecoder.durable(buffer, index)
        : 0;
  }

  /** Returns the first frame of a segment, or null if there is none. */
  public static @Nullable LogFrame firstFrame(LogSegments segments, LogSegment segment)
      throws IOException {
    if (!segment.acquire()) {
      return null;
    }
    try {
      LogScanner scanner = new LogScanner(segments, segment.firstFrame());
      return scanner.frameAt(segment, segment.firstFrame()).orElse(null);
    } finally {
      segment.release();
    }
  }
}
