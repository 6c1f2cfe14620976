package io.escrowmq.broker.streams;

import java.util.stream.IntStream;

/**
 * Delays the watermark that one reading application receives from the applications that write a
 * topic. A watermark applies only after the reader has committed all messages that were stored
 * before that watermark was determined. Thread-safe.
 */
final class WriterWatermarkGate {
  /**
   * A reader that has not requested the watermark for longer than this gets the current watermark
   * at once. With the old watermark, the reader would keep all windows of its backlog open.
   */
  private static final long MAX_ABSENCE_MS = 60_000;

  private long updatedMs = Long.MIN_VALUE / 2;
  private long appliedMs;
  private long nextMs;
  private long[] nextEnds = {};

  /**
   * Returns the watermark that applies to the reader.
   *
   * @param ends the end offsets of the topic's queues, read after the watermark
   * @param positions the reader's committed offsets in those queues
   */
  synchronized long update(long watermarkMs, long[] ends, long[] positions, long steadyMs) {
    boolean current = steadyMs - updatedMs > MAX_ABSENCE_MS || hasReached(positions, ends);
    updatedMs = steadyMs;
    if (current || hasReached(positions, nextEnds)) {
      appliedMs = current ? watermarkMs : nextMs;
      nextMs = watermarkMs;
      nextEnds = ends.clone();
    }
    return Math.min(appliedMs, watermarkMs);
  }

  private static boolean hasReached(long[] positions, long[] ends) {
    return IntStream.range(0, Math.min(positions.length, ends.length))
        .allMatch(it -> positions[it] >= ends[it]);
  }
}
