package io.escrowmq.broker.letters;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;

/**
 * Records moved and purged dead letters in the table {@code dead-letter-removals}, because messages
 * can be deleted only from the start of a queue. A row has the key of {@link ResendRows} and an
 * empty value, and lasts until its queue is truncated. Stateless; blocks.
 */
final class RemovedDeadLetters {

  static final String TABLE = "dead-letter-removals";

  private RemovedDeadLetters() {}

  static Mutation put(Bytes key) {
    return new Mutation.Put(TABLE, key, Bytes.EMPTY);
  }

  static boolean contains(Storage storage, Message deadLetter) {
    return storage
        .tables()
        .get(TABLE, ResendRows.key(deadLetter.queueId(), deadLetter.queueOffset()))
        .isPresent();
  }

  /** Returns the offsets of the removed dead letters that are still stored, in ascending order. */
  private static LongStream stillStored(Storage storage, QueueId queue) {
    return ResendRows.offsets(storage.tables(), TABLE, queue, storage.log().bounds(queue));
  }

  /** Deletes the removed dead letters at the start of the queue. */
  static void truncate(Storage storage, QueueId queue) {
    long min = storage.log().bounds(queue).min();
    long end = min;
    PrimitiveIterator.OfLong removed = stillStored(storage, queue).iterator();
    while (removed.hasNext() && removed.nextLong() == end) {
      end++;
    }
    if (end > min) {
      StoreWrites.atomic(storage, new Mutation.Trim(queue, end));
    }
  }
}
