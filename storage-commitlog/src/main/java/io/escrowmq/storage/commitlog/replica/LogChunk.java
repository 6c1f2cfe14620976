package io.escrowmq.storage.commitlog.replica;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * A chunk of the log, which is the unit of replication. Immutable; its buffers must not be
 * modified.
 *
 * <p>A position is the byte address of the log's end after a frame, or 0 for a log without frames.
 * A new segment has no position of its own: {@code from} and {@code to} never count its header.
 *
 * @param storeId the random id of the store, the same on all members
 * @param epoch the epoch of the leader that created the chunk
 * @param from the log position before the chunk
 * @param to the log position after the chunk; equal to {@code from} if there are no steps
 * @param steps the additions to the log, in order; empty for a leader's first chunk
 */
public record LogChunk(long storeId, long epoch, long from, long to, List<Step> steps) {

  /**
   * The maximum size of the frames in a chunk: the largest frame, plus some smaller frames before
   * it.
   */
  public static final int MAX_BYTES = 26 * 1024 * 1024;

  public LogChunk {
    steps = List.copyOf(steps);
  }

  /** One addition to the log. */
  public sealed interface Step {}

  /**
   * Consecutive complete frames, encoded as in a segment that is not recycled.
   *
   * @param bytes the frames, from the buffer's position to its limit; the underlying memory must
   *     not be modified. Read the frames through {@link ByteBuffer#duplicate()}
   */
  public record Frames(ByteBuffer bytes) implements Step {}

  /**
   * The start of a new segment at the end of the previous one.
   *
   * @param base the log position of the segment's first byte
   * @param capacity the length of the file, in bytes
   */
  public record Segment(long base, long capacity) implements Step {}

  public int sizeBytes() {
    int bytes = 0;
    for (Step step : steps) {
      if (step instanceof Frames frames) {
        bytes += frames.bytes().remaining();
      }
    }
    return bytes;
  }
}
