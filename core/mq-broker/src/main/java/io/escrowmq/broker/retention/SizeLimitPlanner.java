package io.escrowmq.broker.retention;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * Chooses the messages that a topic's size limit deletes: the oldest messages across all queues,
 * stopping before the remaining size would fall below the limit. The planner uses the measured
 * sizes of offset ranges ({@link SizeSpan}), and reads single messages only near the cut-off.
 * Single-use; blocks.
 */
final class SizeLimitPlanner {

  private final PriorityQueue<RemainingSpans> queues =
      new PriorityQueue<>(Comparator.comparingLong(it -> it.first().lastTimeMs()));
  private final Map<QueueId, Long> newMinOffsets = new HashMap<>();
  private final long maxBytes;
  private long remainingBytes;

  /** The total size of the first remaining span of every queue. */
  private long firstSpanBytes;

  private record RemainingSpans(QueueId queue, Deque<SizeSpan> spans) {
    SizeSpan first() {
      return spans.getFirst();
    }
  }

  SizeLimitPlanner(Map<QueueId, List<SizeSpan>> spans, long maxBytes) {
    this.maxBytes = maxBytes;
    spans.forEach((queue, ofQueue) -> {
      remainingBytes += SizeSpan.bytesOf(ofQueue);
      offer(new RemainingSpans(queue, new ArrayDeque<>(ofQueue)));
    });
    // Delete the oldest span without reading it, as long as the first spans of all queues together
    // fit into the excess. This is safe because those spans contain every message that is older
    // than the end of the oldest span.
    while (!queues.isEmpty() && firstSpanBytes <= excessBytes()) {
      RemainingSpans oldest = queues.remove();
      SizeSpan skipped = oldest.spans().removeFirst();
      firstSpanBytes -= skipped.bytes();
      delete(oldest.queue(), skipped);
      offer(oldest);
    }
  }

  /** Returns the size of the messages that are not deleted so far. */
  long remainingBytes() {
    return remainingBytes;
  }

  /**
   * Returns the bytes by which the remaining messages exceed the limit, which is about the amount
   * that {@link #plan} would read.
   */
  long excessBytes() {
    return Math.max(0, remainingBytes - maxBytes);
  }

  /** Returns the new first offset of each queue that loses messages. */
  Map<QueueId, Long> plan(MessageLog log) {
    PriorityQueue<SizeCursor> cursors =
        new PriorityQueue<>(Comparator.comparingLong(it -> it.peek().lastTimeMs()));
    if (excessBytes() == 0) {
      return newMinOffsets;
    }
    for (RemainingSpans it : queues) {
      SizeCursor cursor =
          new SizeCursor(log, it.queue(), it.first().from(), it.spans().getLast().to());
      if (!cursor.hasNext()) {
        // The engine has deleted messages since they were measured. The next pass measures again.
        return Map.of();
      }
      cursors.add(cursor);
    }
    while (!cursors.isEmpty() && cursors.element().peek().bytes() <= excessBytes()) {
      SizeCursor oldest = cursors.remove();
      delete(oldest.queue(), oldest.next());
      if (oldest.hasNext()) {
        cursors.add(oldest);
      }
    }
    return newMinOffsets;
  }

  /**
   * Approximates {@link #plan} without reading: each queue loses the same fraction of its oldest
   * remaining span.
   */
  Map<QueueId, Long> estimate() {
    double share = (double) excessBytes() / Math.max(1, firstSpanBytes);
    for (RemainingSpans it : queues) {
      SizeSpan span = it.first();
      newMinOffsets.put(it.queue(), span.from() + (long) ((span.to() - span.from()) * share));
    }
    return newMinOffsets;
  }

  private void offer(RemainingSpans queue) {
    if (!queue.spans().isEmpty()) {
      firstSpanBytes += queue.first().bytes();
      queues.add(queue);
    }
  }

  private void delete(QueueId queue, SizeSpan span) {
    remainingBytes -= span.bytes();
    newMinOffsets.put(queue, span.to());
  }
}
