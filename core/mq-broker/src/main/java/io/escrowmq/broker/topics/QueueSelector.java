package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The rule that chooses a message's queue. The first of these that applies decides:
 *
 * <ol>
 *   <li>the priority, see {@link MessagePriority};
 *   <li>the ordering key, or else the compaction key, in a compacted topic;
 *   <li>the queue that the producer requests;
 *   <li>the ordering key;
 *   <li>the lowest priority, in a priority topic.
 * </ol>
 *
 * <p>A requested queue precedes the ordering key, as in Kafka and RocketMQ, because producers may
 * have their own hash function. A compacted topic cannot allow that, because official producers
 * request the queues in turn, and each queue is compacted by itself. Immutable.
 */
public final class QueueSelector {

  /** The requested queue of a message whose sender leaves the choice to the broker. */
  public static final int ANY_QUEUE = -1;

  /** The index of each broker name, in the alphabetical order in which clients list the names. */
  private final int[] nameIndexes;

  /**
   * Creates the selector of one broker.
   *
   * @param brokerNames the names under which clients see the broker. Of n names, each has every
   *     n-th queue
   */
  public QueueSelector(List<String> brokerNames) {
    nameIndexes = brokerNames.stream().sorted().mapToInt(brokerNames::indexOf).toArray();
  }

  /**
   * Returns the queue of a message, or empty if the message may go to any write queue. Rejects no
   * message.
   *
   * @param requestedQueue has no effect if the topic has no such queue
   */
  public OptionalInt select(TopicConfig topic, String properties, int requestedQueue) {
    OptionalInt priority = MessagePriority.of(topic, properties);
    if (priority.isPresent()) {
      return OptionalInt.of(queueOfPriority(topic, priority.getAsInt(), requestedQueue));
    }
    boolean requested = requestedQueue >= 0 && requestedQueue < topic.readQueues();
    Optional<String> key =
        requested && !TopicAttributes.isCompacted(topic)
            ? Optional.empty()
            : partitionKey(topic, properties);
    if (key.isPresent()) {
      return OptionalInt.of(queueOfKey(topic, key.get()));
    }
    if (requested) {
      return OptionalInt.of(requestedQueue);
    }
    return TopicAttributes.isPriorityTopic(topic) ? OptionalInt.of(0) : OptionalInt.empty();
  }

  /** Returns the key that chooses a message's broker and queue, if the message has one. */
  public static Optional<String> partitionKey(TopicConfig topic, String properties) {
    return MessageProperties.find(properties, PropertyNames.ORDERING_KEY)
        .or(() -> TopicAttributes.compactionKey(topic).flatMap(it -> it.keyOf(properties)));
  }

  /**
   * Returns the queue that the official producers choose for a string key. Clients list the queues
   * by broker name, and a compacted topic needs the same queue from the broker and from clients.
   */
  public int queueOfKey(TopicConfig topic, String key) {
    int index = Math.abs(key.hashCode() % Math.max(1, topic.writeQueues()));
    if (nameIndexes.length > 1 && TopicAttributes.isCompacted(topic)) {
      for (int name : nameIndexes) {
        if (index < writeQueuesOfName(topic, name)) {
          return index * nameIndexes.length + name;
        }
        index -= writeQueuesOfName(topic, name);
      }
    }
    return index;
  }

  /** Returns the priority's queue under the broker name that has the requested queue. */
  private int queueOfPriority(TopicConfig topic, int priority, int requestedQueue) {
    int requestedName = Math.max(0, requestedQueue) % nameIndexes.length;
    int name = requestedName < topic.writeQueues() ? requestedName : 0;
    int highest = Math.max(0, writeQueuesOfName(topic, name) - 1);
    return Math.min(priority, highest) * nameIndexes.length + name;
  }

  private int writeQueuesOfName(TopicConfig topic, int name) {
    return Math.ceilDiv(topic.writeQueues() - name, nameIndexes.length);
  }
}
