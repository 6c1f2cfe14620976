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
 * Describes a promotion as a rewind of unknown extent. The broker then corrects consumers whose
 * positions lie among the lost messages, and fences stream tasks. Blocks.
 */
public final class PromotionRewind {

  private PromotionRewind() {}

  /** Returns the rewind to the current end of each queue. */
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
