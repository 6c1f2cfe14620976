package io.escrowmq.spi.storage;

import java.util.Map;
import java.util.Set;

/**
 * Provides the read positions of a store's queues. Engines do not know about consumer groups, but
 * must not delete unread messages only because a disk is full. Thread-safe; may block, and may read
 * and write the store.
 */
public interface QueueReaders {

  /** The default, under which no message counts as read. */
  QueueReaders UNKNOWN =
      new QueueReaders() {

        @Override
        public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
          return Map.of();
        }

        @Override
        public void forgotten(Map<QueueId, QueueBounds> messages) {
          // There is no reader to notify.
        }
      };

  /**
   * Returns, for each of these queues, the offset up to which all readers have read. A queue that
   * is absent from the result counts as unread. Only messages before that offset may be deleted
   * early when a disk is nearly full.
   */
  Map<QueueId, Long> readUntil(Set<QueueId> queues);

  /**
   * Reports that retention has deleted these messages, because of their age, the size of the store
   * or a nearly full disk.
   *
   * @param messages the deleted offsets by queue, from {@code min} (inclusive) to {@code max}
   *     (exclusive)
   */
  void forgotten(Map<QueueId, QueueBounds> messages);
}
