package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;

/**
 * Provides the store time, which never decreases and is never earlier than the submission of a
 * batch. One reading of the system clock serves all batches that are in the ring buffer at that
 * moment. Confined to the engine thread.
 */
final class StoreClock {

  private final FrameRingBuffer<?> frameRingBuffer;
  private final TimeSource time;
  private long nowMs;
  private long validUpToPosition;

  /** Starts at the store time of the last frame, in milliseconds since the epoch. */
  StoreClock(FrameRingBuffer<?> frameRingBuffer, TimeSource time, long nowMs) {
    this.frameRingBuffer = frameRingBuffer;
    this.time = time;
    this.nowMs = nowMs;
  }

  /** Returns the store time of the last batch taken. */
  long nowMs() {
    return nowMs;
  }

  /** Updates the time for the batch at the head of the ring, which is taken next. */
  void take() {
    if (frameRingBuffer.head() >= validUpToPosition) {
      // The position is read before the clock, so that a batch that arrives in between causes
      // another clock read.
      validUpToPosition = frameRingBuffer.claimed();
      notBefore(time.nowMs());
    }
  }

  void notBefore(long timeMs) {
    nowMs = Math.max(nowMs, timeMs);
  }
}
