package io.escrowmq.broker.compaction;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionClock;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts a queue up to an offset: maps each key of the dirty (not yet compacted) messages to its
 * last offset, removes older messages with these keys from the blocks, and moves the surviving
 * messages from the engine into blocks. An interrupted round has removed only obsolete messages,
 * and is repeated. Single-use.
 */
final class CompactionRound {

  private static final Logger LOG = LoggerFactory.getLogger(CompactionRound.class);
  private static final ReadLimits PAGE = new ReadLimits(1024, 512 * 1024);

  private final BlockStorage storage;
  private final QueueId queue;
  private final CompactionPolicy policy;
  private final CompactionProgress progress;
  private final BooleanSupplier cancelled;
  private final KeyOffsetMap keys = new KeyOffsetMap();

  /**
   * The offset below which tombstones are deleted. The queue's last message is always kept, so that
   * a read within the queue's bounds is never empty.
   */
  private final long tombstoneHorizon;

  private long endOffset;
  private boolean foundTombstones;
  private long removed;

  CompactionRound(
      BlockStorage storage,
      QueueId queue,
      CompactionPolicy policy,
      CompactionProgress progress,
      BooleanSupplier cancelled) {
    this.storage = storage;
    this.queue = queue;
    this.policy = policy;
    this.progress = progress;
    this.cancelled = cancelled;
    this.tombstoneHorizon =
        Math.min(progress.tombstoneHorizon(), storage.log().bounds(queue).max() - 1);
  }

  /**
   * Records the last offset of each key in the {@code dirty} range. Stops early when the map takes
   * {@code maxMapBytes} of heap.
   */
  void mapKeys(QueueBounds dirty, long maxMapBytes) {
    endOffset = dirty.min();
    while (endOffset < dirty.max() && keys.heapBytes() < maxMapBytes) {
      try (MessageBatch page = storage.log().read(queue, endOffset, PAGE)) {
        if (cancelled.getAsBoolean() || page.messages().isEmpty()) {
          throw new CancellationException(
              "queue " + queue + " was trimmed, or its compaction was cancelled");
        }
        page.messages().stream().filter(it -> it.queueOffset() < dirty.max()).forEach(this::map);
        endOffset = Math.min(dirty.max(), page.messages().getLast().queueOffset() + 1);
      }
    }
  }

  private void map(Message message) {
    policy
        .keySource()
        .keyOf(message.propertiesText())
        .ifPresent(key -> keys.put(key, message.queueOffset()));
    foundTombstones = foundTombstones || CompactionPolicy.isTombstone(message);
  }

  /**
   * Removes every message whose key has a newer offset in the map that {@link #mapKeys} built, and
   * every expired tombstone. Returns the number of removed messages.
   */
  long removeObsolete(RetentionClock clock) {
    IntPredicate hashes = keys.hashes();
    storage.modify(
        queue,
        cancelled,
        writer -> {
          LOG.debug("compacting the blocks of queue {} below offset {}", queue, endOffset);
          if (progress.hasExpiredTombstones()) {
            // Links read the horizon to report the deletions that they may have missed.
            writer.put(progress.put(queue));
          }
          writer.rewrite(
              endOffset,
              block ->
                  (block.hasTombstones() && block.firstOffset() < tombstoneHorizon)
                      || block.hasKeyHash(hashes),
              this::keeps);
          long cleanOffset = Math.min(endOffset, writer.append(endOffset, this::keeps));
          var completed = new CompactionProgress.CompletedRound(cleanOffset, clock.observedMs());
          writer.trimEngine(cleanOffset, progress.after(completed, foundTombstones).put(queue));
        });
    LOG.debug("compacted the blocks of queue {}: {} messages removed", queue, removed);
    return removed;
  }

  private boolean keeps(Message message) {
    long offset = message.queueOffset();
    boolean obsolete =
        policy
            .keySource()
            .keyOf(message.propertiesText())
            .filter(key ->
                keys.hasNewer(key, offset)
                    || (offset < tombstoneHorizon && CompactionPolicy.isTombstone(message)))
            .isPresent();
    if (obsolete) {
      removed++;
    }
    return !obsolete;
  }
}
