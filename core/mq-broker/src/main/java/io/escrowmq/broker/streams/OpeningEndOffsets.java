package io.escrowmq.broker.streams;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The end offsets of an application's repartition queues when the shard opened, each until the
 * queue's reader has resumed at or before that offset. A reader that resumes beyond that offset has
 * processed events that a restore of this shard has lost, while the reader's shard has kept the
 * position. The queue then appears to end at the recorded offset, so that the reader's task is
 * parked even if other events have taken the lost offsets.
 *
 * <p>This check protects the readers that present no incarnation to the {@link PositionChecker}:
 * libraries up to 1.1.0, and tasks whose rows those libraries wrote last. Thread-safe.
 */
final class OpeningEndOffsets {
  private final Map<QueueId, Long> ends = new ConcurrentHashMap<>();

  /** Records the end offsets. Must be called before the shard accepts a commit. */
  void load(List<QueueId> queues, MessageLog log) {
    queues.forEach(queue -> ends.put(queue, log.bounds(queue).max()));
  }

  void onFetch(QueueId queue, long offset) {
    ends.computeIfPresent(queue, (_, end) -> offset <= end ? null : end);
  }

  /** Returns the part of a queue's stored bounds that its reader may see. */
  QueueBounds limit(QueueId queue, QueueBounds stored) {
    Long end = ends.get(queue);
    return end == null ? stored : new QueueBounds(Math.min(stored.min(), end), end);
  }
}
