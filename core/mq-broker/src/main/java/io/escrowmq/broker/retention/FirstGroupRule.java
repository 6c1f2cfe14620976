package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.QueueOrigins;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a topic's expiring messages wait for its first group, so that a sender can go
 * live long before its receiver. The wait ends for good once a group that keeps its messages has
 * been present at an expiry. Any other reader suspends the wait. Thread-safe; blocks.
 */
final class FirstGroupRule {

  private static final Logger LOG = LoggerFactory.getLogger(FirstGroupRule.class);

  /** A reader that is connected for less, as for a test, releases no waiting message. */
  private static final Duration MIN_READER_PRESENCE = Duration.ofHours(1);

  private final BlockStorage storage;
  private final TopicManager topics;
  private final TimeSource time;
  private final Map<String, Long> readSinceMs = new ConcurrentHashMap<>();

  FirstGroupRule(BlockStorage storage, TopicManager topics, TimeSource time) {
    this.storage = storage;
    this.topics = topics;
    this.time = time;
  }

  /**
   * Whether the topic must stay whole, although some of its messages have expired.
   *
   * @param hasKeeper whether a group keeps its unfinished messages in the topic
   * @param hasReader whether the topic has a reader of any kind
   */
  boolean waits(String topic, boolean hasKeeper, boolean hasReader) {
    TopicConfig config = topics.find(topic);
    if (config == null || !appliesTo(config)) {
      return false;
    }
    if (!hasReader) {
      readSinceMs.remove(topic);
      // Late events are missing from their application's results until a group reads them.
      return config.attributes().containsKey(TopicAttributes.LATE_EVENTS_OF)
          || !QueueOrigins.hasHadGroup(storage.tables(), topic);
    }
    if (QueueOrigins.hasHadGroup(storage.tables(), topic)) {
      return false;
    }
    if (hasKeeper) {
      endWait(topic);
      return false;
    }
    return isReaderNew(topic);
  }

  private boolean appliesTo(TopicConfig topic) {
    CleanupPolicy policy = CleanupPolicy.of(topic);
    return topics.isApplicationTopic(topic.name())
        && policy.maxAge().isEmpty()
        && policy.compaction().isEmpty()
        && storage.archive().defaultMaxAge(topic.name()).isEmpty();
  }

  /** Whether messages have waited in blocks, and their topic has had a reader only briefly. */
  private boolean isReaderNew(String topic) {
    if (topics.readQueues(topic).stream().allMatch(it -> storage.blocksOf(it).isEmpty())) {
      readSinceMs.remove(topic);
      return false;
    }
    long nowMs = time.steadyMs();
    return nowMs - readSinceMs.computeIfAbsent(topic, _ -> nowMs) < MIN_READER_PRESENCE.toMillis();
  }

  private void endWait(String topic) {
    readSinceMs.remove(topic);
    try {
      StoreWrites.atomic(storage, QueueOrigins.putFirstGroup(topic, time.nowMs()));
    } catch (BrokerException e) {
      // Retention must go on, because only a deletion can make a full store writable again.
      LOG.warn("the first group of topic {} could not be recorded: {}", topic, e.getMessage());
    }
  }
}
