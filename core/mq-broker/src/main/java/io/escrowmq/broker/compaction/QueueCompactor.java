package io.escrowmq.broker.compaction;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * Decides whether a queue needs compaction, and runs one round. A round can rewrite all blocks of
 * the queue, so a large queue waits until enough messages are dirty (not compacted yet). Only one
 * thread may compact a queue.
 */
public final class QueueCompactor {

  private static final int MIN_DIRTY_PERCENT = 20;
  private static final long SMALL_QUEUE_BYTES = 1 << 20;

  /**
   * The longest time for which compaction is postponed because fewer than {@code MIN_DIRTY_PERCENT}
   * of the messages are dirty. The time counts from the end of the topic's minimum compaction lag.
   */
  private static final Duration MAX_DELAY = Duration.ofHours(1);

  private final BlockStorage storage;
  private final RetentionClock clock;
  private final UnaryOperator<Map<QueueId, Long>> neededFrom;
  private final long maxMapBytes;

  /**
   * Creates an instance.
   *
   * @param neededFrom returns the first offset that a reader has not finished, for each queue that
   *     has one below the given offset. Such a reader would otherwise keep a deleted key
   * @param maxMapBytes the heap for the keys of one round
   */
  public QueueCompactor(
      BlockStorage storage,
      RetentionClock clock,
      UnaryOperator<Map<QueueId, Long>> neededFrom,
      long maxMapBytes) {
    this.neededFrom = neededFrom;
    this.storage = storage;
    this.clock = clock;
    this.maxMapBytes = maxMapBytes;
  }

  /**
   * Runs a round if one is due.
   *
   * @param endOffset messages from this offset on are left for a later round
   * @param passStartMs messages with this store time or a later one are left for the next pass
   * @return the number of removed messages; empty if no round was due
   * @throws java.util.concurrent.CancellationException if the round was cancelled
   */
  public OptionalLong compactBelow(
      QueueId queue,
      long endOffset,
      CompactionPolicy policy,
      long passStartMs,
      BooleanSupplier cancelled) {
    CompactionProgress progress =
        CompactionProgress.load(storage.tables(), queue, policy.keySource())
            .expireTombstones(
                clock.observedMs() - policy.tombstoneRetention().toMillis(),
                end -> neededFrom.apply(Map.of(queue, end)).getOrDefault(queue, end));
    QueueBounds bounds = storage.log().bounds(queue);
    long from = Math.max(bounds.min(), progress.cleanOffset());
    long beforeMs = Math.min(passStartMs, clock.storedBefore(policy.minLag()));
    long to = from < bounds.max() ? storage.log().offsetAt(queue, beforeMs) : from;
    QueueBounds dirty = new QueueBounds(from, Math.max(from, Math.min(to, endOffset)));
    boolean dirtyDue = dirty.size() > 0 && isDue(queue, dirty, policy);
    if (!dirtyDue && !progress.hasExpiredTombstones()) {
      return OptionalLong.empty();
    }
    CompactionRound round = new CompactionRound(storage, queue, policy, progress, cancelled);
    round.mapKeys(dirtyDue ? dirty : new QueueBounds(from, from), maxMapBytes);
    return OptionalLong.of(round.removeObsolete(clock));
  }

  /** Returns the number of offsets that have not been compacted yet. */
  public long dirtyOffsets(QueueId queue, CompactionPolicy policy) {
    return storage
        .log()
        .bounds(queue)
        .sizeFrom(
            CompactionProgress.load(storage.tables(), queue, policy.keySource()).cleanOffset());
  }

  private boolean isDue(QueueId queue, QueueBounds dirty, CompactionPolicy policy) {
    BlockQueue blocks = storage.blocksOf(queue).orElse(null);
    return blocks == null
        || blocks.bytes() < SMALL_QUEUE_BYTES
        || dirty.size() * 100 >= blocks.messages() * MIN_DIRTY_PERCENT
        || storage.log().offsetAt(queue, clock.storedBefore(policy.minLag().plus(MAX_DELAY)))
            > dirty.min();
  }
}
