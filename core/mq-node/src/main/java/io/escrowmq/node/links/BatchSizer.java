package io.escrowmq.node.links;

import io.escrowmq.broker.links.protocol.LinkLimits;

/**
 * Adapts the batch size to the line. A batch should take long enough to hide the round trip, but an
 * urgent message waits for up to two batches. Not thread-safe.
 */
final class BatchSizer {

  private static final long TARGET_DURATION_MS = 6_500;
  private static final int INITIAL_BYTES = 16 << 10;
  private static final int MIN_BYTES = 2 << 10;
  private static final int MAX_GROWTH = 8;

  private int maxBytes = INITIAL_BYTES;

  /** Returns the limit for the next batch, before compression. */
  int maxBytes() {
    return maxBytes;
  }

  /** Records how long a full batch took, including the pause of the rate limit. */
  void onFullBatch(long durationMs) {
    long fitting = maxBytes * TARGET_DURATION_MS / Math.max(1, durationMs);
    maxBytes =
        Math.clamp(
            Math.min(fitting, (long) maxBytes * MAX_GROWTH), MIN_BYTES, LinkLimits.MAX_BATCH_BYTES);
  }

  void onFailure() {
    maxBytes = Math.clamp(maxBytes / 2, MIN_BYTES, INITIAL_BYTES);
  }
}
