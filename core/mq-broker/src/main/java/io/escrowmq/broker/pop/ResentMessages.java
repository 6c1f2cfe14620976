package io.escrowmq.broker.pop;

import io.escrowmq.broker.messages.AttemptExceptions;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Presents the resent dead letters of a POP group as messages of their original topic. The messages
 * are stored in {@link TopicNames#popRetryOf}, with a queue for each priority, and are leased there
 * like any others. Consumers see offsets that no topic reaches, so the receipts of every protocol
 * identify these messages without a further field. Stateless.
 */
public final class ResentMessages {

  /** The offset that consumers see for the first resent message. Exact in JavaScript. */
  private static final long FIRST_OFFSET = 1_000_000_000_000_000L;

  /** The range of such offsets that each queue has. */
  private static final long OFFSETS_PER_QUEUE = 1_000_000_000_000L;

  private ResentMessages() {}

  /**
   * Returns the number of the queue for a copy of a topic's message, which is its priority. Blocks.
   */
  public static int queueNumberOf(
      Storage storage, TopicManager topics, String topic, Message copy) {
    return topics
        .configured(topic)
        .filter(TopicAttributes::isPriorityTopic)
        .flatMap(config ->
            OriginalReference.find(storage, copy)
                .map(it -> Math.min(it.queue().queue(), Math.max(0, config.readQueues() - 1))))
        .orElse(0);
  }

  /** Creates a retry queue, and the offset from which its group's lag is counted. Blocks. */
  public static void createQueue(
      Storage storage, TopicManager topics, GroupCursors offsets, QueueId queue) {
    topics.awaitCreation(topics.ensureGroupTopic(queue.topic()));
    synchronized (topics.changes()) {
      TopicConfig known = topics.require(queue.topic());
      if (queue.queue() >= known.readQueues()) {
        int count = queue.queue() + 1;
        TopicConfig grown =
            new TopicConfig(
                known.name(), count, count, known.permission(), 0, false, known.attributes());
        StoreWrites.atomic(
            storage, WriteBatch.of(TopicManager.putOf(grown)), () -> topics.written(grown));
      }
    }
    String group = TopicNames.groupOf(queue.topic());
    if (offsets.find(group, queue).isEmpty()) {
      offsets.commit(group, Map.of(queue, storage.log().bounds(queue).min()));
    }
  }

  /**
   * Adds the queues of resent messages to those that a pop reads: each before the topic's queue of
   * the same priority, or all at the start.
   */
  static Stream<QueueId> addQueues(
      TopicManager topics, PopRequest request, Stream<QueueId> ofTopic, boolean byPriority) {
    TopicConfig resent =
        topics.find(TopicNames.popRetryOf(request.consumerGroup(), request.topic()));
    if (resent == null) {
      return ofTopic;
    }
    List<QueueId> all = new ArrayList<>(ofTopic.toList());
    int index = 0;
    for (int priority = resent.readQueues() - 1; priority >= 0; priority--) {
      while (byPriority && index < all.size() && all.get(index).queue() > priority) {
        index++;
      }
      all.add(index++, new QueueId(resent.name(), priority));
    }
    return all.stream();
  }

  /** Returns the number of the queue in which a consumer sees the resent messages. */
  static int deliveredQueue(PopRequest request) {
    return request.queue() == PopRequest.ANY_QUEUE ? request.stride().first() : request.queue();
  }

  /** Returns the result with its messages in a queue that the consumer has requested. */
  static QueuePopResult asDelivered(QueuePopResult stored, PopRequest request) {
    QueueId queue = new QueueId(request.topic(), deliveredQueue(request));
    return new QueuePopResult(
        stored.messages().stream().map(it -> asDelivered(it, queue)).toList(),
        stored.sources(),
        stored.remaining(),
        stored.unfinished(),
        stored.full(),
        stored.alone());
  }

  private static Message asDelivered(Message stored, QueueId queue) {
    String text =
        MessageProperties.remove(
            AttemptExceptions.deliveredProperties(stored), MessageProperties.RETRY_TOPIC);
    return stored.toBuilder()
        .queue(queue)
        .propertiesText(MessageProperties.remove(text, MessageProperties.ORIGIN_MESSAGE_ID))
        .build()
        .stamped(
            FIRST_OFFSET + stored.queue() * OFFSETS_PER_QUEUE + stored.queueOffset(),
            stored.position(),
            stored.storeTimeMs());
  }

  /** Returns the delivery with the queue and offset at which its message is stored. */
  static Delivery asStored(TopicManager topics, String group, Delivery seen) {
    if (seen.offset() < FIRST_OFFSET) {
      return seen;
    }
    long offset = seen.offset() - FIRST_OFFSET;
    return topics
        .configured(TopicNames.popRetryOf(group, seen.queue().topic()))
        .map(it -> new QueueId(it.name(), (int) (offset / OFFSETS_PER_QUEUE)))
        .map(queue ->
            new Delivery(queue, offset % OFFSETS_PER_QUEUE, seen.popTimeMs(), seen.generation()))
        .orElse(seen);
  }
}
