package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Reads complete frames from the log for a member that is catching up. Frames of a recycled segment
 * get their magic number and unsalted checksum back; see {@code SegmentFrameCodec}. Thread-safe.
 */
public record FrameReader(LogSegments segments) {
  /** Consecutive frames of one segment, and the log position after them. */
  public record Extent(LogSegment segment, ByteBuffer bytes, long end) {}

  /**
   * Reads at least one frame.
   *
   * @param from the end of a frame, or the first frame of a segment
   * @param limit the end of the log
   * @param wantedBytes the approximate number of bytes to read
   * @return empty if this part of the log was deleted
   */
  public Optional<Extent> read(long from, long limit, int wantedBytes) throws IOException {
    Optional<LogSegment> segment = segments.at(from);
    if (segment.isEmpty()) {
      return Optional.empty();
    }
    long at = Math.max(from, segment.get().firstFrame());
    long available = Math.min(segment.get().end(), limit) - at;
    byte[] bytes =
        new byte[(int) Math.min(available, Math.max(wantedBytes, FrameLayout.ALIGNMENT))];
    if (!segments.read(at, bytes, 0, bytes.length)) {
      return Optional.empty();
    }
    int first = lengthAt(segment.get(), ByteBuffer.wrap(bytes), 0, at);
    if (first > bytes.length && !FrameDecoder.isPad(ByteBuffer.wrap(bytes), 0)) {
      bytes = new byte[first];
      if (!segments.read(at, bytes, 0, first)) {
        return Optional.empty();
      }
    }
    return Optional.of(completeFrames(segment.get(), bytes, at));
  }

  /** Returns the frames in {@code bytes}, without a trailing frame that was not read completely. */
  private static Extent completeFrames(LogSegment segment, byte[] bytes, long from) {
    ByteBuffer frames = ByteBuffer.wrap(bytes);
    long position = from;
    int end = 0;
    while (end + FrameLayout.ALIGNMENT <= bytes.length) {
      int length = lengthAt(segment, frames, end, position);
      int size = FrameDecoder.isPad(frames, end) ? FrameLayout.ALIGNMENT : length;
      if (end + size > bytes.length) {
        break;
      }
      segment.frames().toSealedForm(frames, end);
      end += size;
      position += length;
      if (position == segment.end()) {
        break;
      }
    }
    return new Extent(segment, frames.limit(end), position);
  }

  private static int lengthAt(LogSegment segment, ByteBuffer frames, int at, long position) {
    int length = segment.frames().claimedLength(frames, at, position);
    if (length < 0) {
      throw new StorageException.Corrupt("the log has no frame at position " + position);
    }
    return length;
  }
}
