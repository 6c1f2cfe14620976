package io.escrowmq.broker.retention;

import io.escrowmq.spi.storage.QueueId;
import java.util.Set;

/** Describes the blocks that keep messages beyond the engine's retention. Thread-safe. */
public interface BlockInventory {

  /** The inventory of a store without blocks. */
  BlockInventory EMPTY =
      new BlockInventory() {
        @Override
        public Set<QueueId> queuesWithBlocks() {
          return Set.of();
        }

        @Override
        public Extent extent(QueueId queue) {
          return new Extent(0, 0);
        }
      };

  /** Returns the queues whose oldest messages are in blocks. */
  Set<QueueId> queuesWithBlocks();

  /** Returns the part of a queue that is in blocks; zeros if there is none. */
  Extent extent(QueueId queue);

  /**
   * The messages from a queue's first offset to the end of its blocks.
   *
   * @param bytes the sum of their uncompressed sizes
   */
  record Extent(long endOffset, long bytes) {}
}
