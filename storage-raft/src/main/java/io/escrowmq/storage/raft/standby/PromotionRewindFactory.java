package io.escrowmq.storage.raft.standby;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Describes the promotion of a standby as a {@link StoreRewind}: the standby may lack any number of
 * the old cluster's latest messages. The broker then corrects consumers whose positions lie among
 * the lost messages, and fences stream tasks. Blocks.
 */
public final class PromotionRewindFactory {

  private PromotionRewindFactory() {}

  /**
   * Returns a rewind with each queue's current end offset. The rewind is marked as inexact, because
   * the old cluster may have had later messages.
   */
  public static StoreRewind of(MessageLog log, long nowMs) {
    SortedMap<QueueId, QueueBounds> ends = new TreeMap<>();
    long newestMs = 0;
    for (QueueId queue : QueueListing.all(log).toList()) {
      long end = log.bounds(queue).max();
      ends.put(queue, new QueueBounds(end, end));
      try (MessageBatch last = log.read(queue, end - 1, new ReadLimits(1, 1))) {
        newestMs =
            last.messages().stream().mapToLong(Message::storeTimeMs).reduce(newestMs, Math::max);
      }
    }

    return new StoreRewind(Math.max(nowMs, newestMs), newestMs, newestMs, false, ends);
  }

  /** Returns the write that records the rewind. */
  public static WriteBatch batchOf(StoreRewind rewind) {
    return WriteBatch.of(RewindRows.encode(rewind).toArray(Mutation[]::new));
  }
}
