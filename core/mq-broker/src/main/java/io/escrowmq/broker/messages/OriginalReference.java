package io.escrowmq.broker.messages;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The message of which a retry, a dead letter or a resend is a copy. The original may have been
 * deleted. Clients can write copies, so a reference grants no permission to read the original.
 *
 * @param queue the queue from which the group received the original
 */
public record OriginalReference(QueueId queue, long offset, long storeMs) {
  /**
   * The property of a resend with the offset before which its original is known to be the newest
   * value of its key.
   */
  public static final String NEWEST_BEFORE = "EMQ_NEWEST_BEFORE";

  private static final int MAX_CANDIDATES = 64;

  /**
   * Returns the properties without a reference, which is wrong for a new message that forwards a
   * copy.
   */
  public static String removeFrom(String text) {
    return text.contains("EMQ_")
        ? MessageProperties.remove(
            MessageProperties.remove(text, OriginalPlace.PROPERTY), NEWEST_BEFORE)
        : text;
  }

  /** Returns the reference to a stored message. */
  public static OriginalReference to(Message original) {
    return new OriginalReference(
        original.queueId(), original.queueOffset(), original.storeTimeMs());
  }

  /**
   * Returns the topic from which the group received a copy's original; empty for a stream's event.
   */
  public static Optional<String> topicOf(Message copy) {
    return MessageOrigin.all(copy).stream()
        .findFirst()
        .filter(_ -> copy.property(MessageOrigin.MADE_OF).isEmpty());
  }

  /**
   * Returns the reference in a copy's properties. Copies from clients and from earlier releases
   * have none.
   */
  public static Optional<OriginalReference> in(Message copy) {
    return firstQueueOf(copy)
        .flatMap(first ->
            copy.property(OriginalPlace.PROPERTY)
                .flatMap(OriginalPlace::parse)
                .filter(it -> it.offset() >= 0)
                .flatMap(it ->
                    queueId(first.topic(), it.queue())
                        .map(queue -> new OriginalReference(queue, it.offset(), it.storeMs()))));
  }

  /**
   * Like {@link #in}, but finds the original of a copy without a reference by its unique key. Does
   * not search the archive. Blocks.
   */
  public static Optional<OriginalReference> find(Storage storage, Message copy) {
    return in(copy).or(() -> search(query -> storage.index().find(query).messages(), copy));
  }

  /**
   * Like {@link #find}, but continues in the archive.
   *
   * @throws io.escrowmq.spi.storage.StorageException if the archive cannot be searched
   */
  public static Optional<OriginalReference> findInAllTiers(Storage storage, Message copy) {
    return in(copy).or(() -> search(TieredIndex.of(storage)::findNewest, copy));
  }

  private static Optional<OriginalReference> search(
      Function<MessageIndex.Query, List<Message>> index, Message copy) {
    String key = copy.uniqueKey().orElse("");
    List<Message> found =
        firstQueueOf(copy)
            .filter(_ -> !key.isEmpty())
            .map(first -> index.apply(MessageLookups.query(first.topic(), key, 0, MAX_CANDIDATES)))
            .orElse(List.of());
    // A producer can reuse a key for another body.
    return found.stream()
        .filter(it -> it.body().equals(copy.body()))
        .min(Comparator.comparingLong(Message::storeTimeMs))
        .map(OriginalReference::to);
  }

  private static Optional<QueueId> firstQueueOf(Message copy) {
    return topicOf(copy).flatMap(topic -> queueId(topic, 0));
  }

  private static Optional<QueueId> queueId(String topic, int queue) {
    try {
      return Optional.of(new QueueId(topic, queue));
    } catch (IllegalArgumentException _) {
      return Optional.empty(); // A client has named a queue that cannot exist.
    }
  }
}
