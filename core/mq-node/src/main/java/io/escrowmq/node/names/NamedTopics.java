package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.List;
import java.util.Optional;

/**
 * The topic services of one broker name, which show only the queues that belong to that name. As in
 * RocketMQ, a route lookup for a topic named like a broker succeeds too.
 */
record NamedTopics(BrokerServices broker, QueueNumberMapping queueNumberMapping, List<String> names)
    implements TopicServices {

  @Override
  public Optional<TopicConfig> route(String topic) {
    Optional<TopicConfig> found = broker.topics().route(topic);
    if (found.isEmpty() && names.contains(topic)) {
      return Optional.of(TopicConfig.of(topic, queueNumberMapping.of(1)));
    }
    // Every broker name offers the saga topic's single queue, because a message that starts a saga
    // within a transaction must go to the broker name that received the transaction's first
    // message.
    return found.map(it ->
        isShared(it)
            ? QueueNumberMapping.withQueues(it, queueNumberMapping.of(1), 1)
            : queueNumberMapping.toExternal(it));
  }

  /** Whether this is the saga topic with a single queue, to which all broker names write. */
  static boolean isShared(TopicConfig topic) {
    return topic.name().equals(SagaDesk.TOPIC) && topic.writeQueues() == 1;
  }

  @Override
  public Optional<TopicConfig> configured(String topic) {
    return broker.topics().configured(topic).map(queueNumberMapping::toExternal);
  }

  /**
   * Gives the topic the requested number of queues under each name, because tools send the same
   * request to every broker.
   */
  @Override
  public void createOrUpdate(TopicConfig topic) {
    Optional<TopicConfig> now = broker.topics().route(topic.name());
    broker
        .topics()
        .createOrUpdate(
            QueueNumberMapping.withQueues(
                topic,
                queueNumberMapping.total(
                    topic.readQueues(), now.map(TopicConfig::readQueues).orElse(0)),
                queueNumberMapping.total(
                    topic.writeQueues(), now.map(TopicConfig::writeQueues).orElse(0))));
  }

  @Override
  public List<TopicConfig> list() {
    return broker.topics().list().stream().map(queueNumberMapping::toExternal).toList();
  }

  @Override
  public void delete(String topic) {
    broker.topics().delete(topic);
  }

  @Override
  public TopicChanges changes() {
    return broker.topics().changes();
  }

  @Override
  public Optional<TopicLayout> layout(String topic) {
    return broker.topics().layout(topic);
  }
}
