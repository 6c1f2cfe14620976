package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.Optional;

/** The rules for the keys of new messages in compacted topics. Stateless. */
public final class CompactionKeys {

  private CompactionKeys() {}

  /** Rejects a message for a compacted topic if its key is missing or ambiguous. */
  public static void require(TopicConfig topic, String properties) {
    Optional<CompactionPolicy.KeySource> source = TopicAttributes.compactionKey(topic);
    if (source.isEmpty() || source.get().keyOf(properties).isPresent()) {
      return;
    }
    throw switch (source.get()) {
      case KEYS -> refusal(topic, "no keys (property KEYS)", "Set the message's key.");
      case ORDERING_KEY ->
          refusal(topic, "no ordering key", "Set the message's ordering key (message group).");
      case ANY ->
          CompactionPolicy.KeySource.KEYS.keyOf(properties).isPresent()
              ? refusal(
                  topic,
                  "a key and an ordering key that differ",
                  "Make the two equal, or choose one with the topic's attribute compaction.key.")
              : refusal(topic, "no key", "Set the message's key or its ordering key.");
    };
  }

  /**
   * Rejects a message for a compacted topic if its key belongs on another shard. After this code,
   * official producers try their next broker.
   */
  public static void requireOwnShard(TopicManager topics, TopicConfig topic, String properties) {
    if (isKeyElsewhere(topics, topic, properties)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "topic " + topic.name() + " is compacted, and another broker stores the message's key",
          "Set the key as the ordering key, or send with RocketMQ's SelectMessageQueueByHash and the key.");
    }
  }

  /** Whether the topic is compacted, and the message's key belongs on another shard. */
  public static boolean isKeyElsewhere(TopicManager topics, TopicConfig topic, String properties) {
    return TopicAttributes.isCompacted(topic)
        && QueueSelector.partitionKey(topic, properties)
            .filter(key -> topics.placement().isKeyElsewhere().test(topic.name(), key))
            .isPresent();
  }

  /**
   * Rejects a change to a compacted topic's number of write queues, which would move keys to other
   * queues.
   */
  static void requireSameQueues(TopicConfig before, TopicConfig after) {
    if (TopicAttributes.isCompacted(before)
        && TopicAttributes.isCompacted(after)
        && changesQueues(before, after)) {
      throw queuesAreFixed(before);
    }
  }

  static boolean changesQueues(TopicConfig before, TopicConfig after) {
    return after.writeQueues() != before.writeQueues();
  }

  static BrokerException queuesAreFixed(TopicConfig before) {
    return BrokerExceptions.invalidParameter(
        "the compacted topic %s must keep its %s queues: a key that changes its queue keeps its old value"
            .formatted(before.name(), before.writeQueues()),
        "Create a topic with the new number of queues, and copy the messages into it.");
  }

  private static BrokerException refusal(TopicConfig topic, String fault, String remedy) {
    return BrokerExceptions.illegalMessage(
        "topic " + topic.name() + " is compacted, but the message has " + fault, remedy);
  }
}
