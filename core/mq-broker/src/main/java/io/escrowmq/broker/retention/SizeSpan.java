package io.escrowmq.broker.retention;

import java.util.List;

/**
 * The size of consecutive messages of one queue.
 *
 * @param from the first offset
 * @param to the offset after the last message
 * @param lastTimeMs the store time of the last message
 * @param bytes the sum of the messages' uncompressed sizes
 */
record SizeSpan(long from, long to, long lastTimeMs, long bytes) {

  /** Returns the span that covers this span and the next. */
  SizeSpan followedBy(SizeSpan next) {
    return new SizeSpan(from, next.to, next.lastTimeMs, bytes + next.bytes);
  }

  static long bytesOf(List<SizeSpan> spans) {
    return spans.stream().mapToLong(SizeSpan::bytes).sum();
  }
}
