package io.escrowmq.database.store;

import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.database.store.writing.TailCache;
import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Serves queue bounds and the newest messages from memory, and older messages from a subclass. */
public abstract class CachingLog implements MessageLog {

  private static final int MAX_ATTEMPTS = 5_000;
  private static final Duration RACE_INTERVAL = Duration.ofMillis(1);

  private final QueueHeadCache queueHeadCache;
  private final TailCache tail;
  private final ReceiptDispatcher receiptDispatcher;
  private final Supplier<StorageHealth> health;

  protected CachingLog(
      QueueHeadCache queueHeadCache,
      TailCache tail,
      ReceiptDispatcher receiptDispatcher,
      Supplier<StorageHealth> health) {
    this.queueHeadCache = queueHeadCache;
    this.tail = tail;
    this.receiptDispatcher = receiptDispatcher;
    this.health = health;
  }

  /** Throws {@link StorageException.Closed} if the store is closed. */
  protected abstract void checkOpen();

  /** Reads consecutive messages from the database, which may have deleted the first ones. */
  protected abstract List<Message> readStored(
      QueueId queue, QueueHead head, long from, ReadLimits limits);

  /** Returns the first offset whose message is not older than some time, by binary search. */
  protected static long firstNotOlder(QueueHead head, LongPredicate isOlder) {
    long low = head.min();
    long high = head.next();
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (isOlder.test(middle)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  @Override
  public MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      checkOpen();
      QueueHead head = queueHeadCache.find(queue);
      if (head == null) {
        return MessageBatch.owned(List.of(), QueueBounds.EMPTY);
      }
      QueueBounds bounds = new QueueBounds(head.min(), head.next());
      if (fromOffset < bounds.min() || fromOffset >= bounds.max()) {
        return MessageBatch.owned(List.of(), bounds);
      }
      List<Message> recent = tail.read(queue, fromOffset, bounds.max(), limits);
      if (!recent.isEmpty()) {
        return MessageBatch.owned(recent, bounds);
      }
      List<Message> messages = readStored(queue, head, fromOffset, limits);
      if (!messages.isEmpty() && messages.getFirst().queueOffset() == fromOffset) {
        return MessageBatch.owned(messages, bounds);
      }
      StorageHealth current = health.get();
      if (current.state() == StorageHealth.State.DOWN) {
        // Fail instead of retrying while the store is down: the database may have lost the message,
        // and no writer is about to publish new bounds.
        throw StorageException.retriable(current.reason(), current.remedy());
      }
      // The queue was trimmed concurrently, and the new bounds are about to be published.
      TimeSource.system().sleep(RACE_INTERVAL);
    }
    throw new StorageException.Corrupt(
        "the database has no message at offset " + fromOffset + " of queue " + queue);
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    checkOpen();
    return queueHeadCache.bounds(queue);
  }

  @Override
  public List<QueueId> queues(Optional<QueueId> after, int limit) {
    checkOpen();
    return queueHeadCache.begun(after, limit);
  }

  @Override
  public Registration onAppend(AppendListener listener) {
    return receiptDispatcher.add(listener);
  }
}
