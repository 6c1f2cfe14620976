package io.escrowmq.links;

import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;

/** Decides which topics and messages a link may copy. Thread-safe. */
final class LinkTopicChecks {

  private final TopicManager topics;
  private final ReadChecks checks;
  private final FilterCompiler filters;

  LinkTopicChecks(TopicManager topics, ReadChecks checks, FilterCompiler filters) {
    this.topics = topics;
    this.checks = checks;
    this.filters = filters;
  }

  boolean isCompacted(String topic) {
    return topics.cleanupPolicyOf(topic).compaction().isPresent();
  }

  void requireApplicationTopic(String topic) {
    if (!topics.isApplicationTopic(topic)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the topic " + topic + " belongs to the system or to a consumer group",
          "Link only application topics.");
    }
  }

  void requireReadable(LinkPeer peer, String topic) {
    peer.permissions().requireToRead(topic);
    requireApplicationTopic(topic);
    checks.requireConsumable(OutboundTopics.groupOf(peer.site()), topic);
    if (topics.queueCount(topic) > 0) {
      TopicConfig _ = checks.readable(topic);
    }
  }

  MessageFilter filterOf(String topic, String expression) {
    return filters.of(LinkFilters.subscription(topic, expression));
  }
}
