package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Finds single messages by offset or by unique key. Every method reads the store. */
public final class MessageLookups {

  private static final ReadLimits ONE_MESSAGE = new ReadLimits(1, 1);

  private MessageLookups() {}

  /**
   * Applies the function {@code value} to the message at the offset or, if compaction has removed
   * that message, to the next one. Returns empty if there is no message.
   *
   * @param value must not keep the message, whose bytes are released after the call
   */
  public static <T> Optional<T> firstFrom(
      MessageLog log, QueueId queue, long offset, Function<Message, T> value) {
    try (MessageBatch batch = log.read(queue, offset, ONE_MESSAGE)) {
      return batch.messages().stream().findFirst().map(value);
    }
  }

  /** Returns a copy of the message at exactly this offset, or empty if there is none. */
  public static Optional<Message> at(MessageLog log, QueueId queue, long offset) {
    return firstFrom(log, queue, offset, Message::copy).filter(it -> it.queueOffset() == offset);
  }

  /**
   * Returns the topic's messages that have the unique key and were stored at or after the time.
   * Does not search the archive.
   */
  public static List<Message> byUniqueKey(
      MessageIndex index, String topic, String uniqueKey, long fromMs, int limit) {
    return index.find(query(topic, uniqueKey, fromMs, limit)).messages();
  }

  /**
   * Like {@link #byUniqueKey}, but also searches the archive. The cost grows with the number of
   * objects since {@code fromMs}.
   *
   * @throws io.escrowmq.spi.storage.StorageException if the archive cannot be searched
   */
  public static List<Message> inAllTiers(
      Storage storage, String topic, String uniqueKey, long fromMs, int limit) {
    return TieredIndex.of(storage).findAll(query(topic, uniqueKey, fromMs, limit)).messages();
  }

  /**
   * Returns the query for the messages that have the unique key and were stored at or after the
   * time.
   */
  public static MessageIndex.Query query(String topic, String uniqueKey, long fromMs, int limit) {
    return new MessageIndex.Query(
        topic,
        MessageIndex.Field.UNIQUE_ID,
        uniqueKey,
        fromMs,
        Long.MAX_VALUE,
        limit,
        Optional.empty());
  }

  /** Returns the first offset of the queue whose message was stored at or after the time. */
  public static long firstOffsetSince(MessageLog log, QueueId queue, long timeMs) {
    QueueBounds bounds = log.bounds(queue);
    return bounds.size() == 0 || timeMs <= 0 ? bounds.min() : log.offsetAt(queue, timeMs);
  }

  /** Returns the store time of a queue's oldest message, or the maximum for an empty queue. */
  public static long oldestStoreMs(Storage storage, QueueId queue) {
    return storeMsFrom(storage, queue, 0);
  }

  /** Returns the store time of the first message from an offset on, or else the maximum. */
  public static long storeMsFrom(Storage storage, QueueId queue, long offset) {
    QueueBounds bounds = storage.log().bounds(queue);
    long first = Math.max(offset, bounds.min());
    if (first >= bounds.max()) {
      return Long.MAX_VALUE;
    }
    return storage
        .archive()
        .estimatedStoreMs(queue, first)
        .orElseGet(() ->
            firstFrom(storage.log(), queue, first, Message::storeTimeMs).orElse(Long.MAX_VALUE));
  }
}
