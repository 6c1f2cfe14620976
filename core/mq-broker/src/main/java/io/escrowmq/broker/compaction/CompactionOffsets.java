package io.escrowmq.broker.compaction;

import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Tables;

/**
 * The progress of compaction in one queue.
 *
 * @param cleanOffset below this offset, every key occurs at most once
 * @param tombstoneHorizon the tombstones below this offset are deleted, or a running compaction may
 *     be deleting them
 */
public record CompactionOffsets(long cleanOffset, long tombstoneHorizon) {

  /** The offsets of a queue that is not compacted. */
  public static final CompactionOffsets NONE = new CompactionOffsets(0, 0);

  /** Reads the offsets from the store. */
  public static CompactionOffsets of(Tables tables, QueueId queue, CompactionPolicy policy) {
    CompactionProgress progress = CompactionProgress.load(tables, queue, policy.keySource());
    return new CompactionOffsets(progress.cleanOffset(), progress.tombstoneHorizon());
  }
}
