package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.List;
import java.util.Optional;

/**
 * Topics with one name's share of their queues. Each name is also a routable topic.
 */
record NamedTopics(BrokerServices broker, Share share, List<String> names)
    implements TopicServices {

  @Override
  public Optional<TopicConfig> route(String topic) {
    Optional<TopicConfig> found = broker.topics().route(topic);
    if (found.isEmpty() && names.contains(topic)) {
      return Optional.of(TopicConfig.of(topic, share.of(1)));
    }
    // Every name accepts saga starts, because a transaction's first message has already determined
    // its broker.
    return found.map(it -> isShared(it) ? Share.withQueues(it, share.of(1), 1) : share.shown(it));
  }

  /** True if every name writes to the topic's only queue. */
  static boolean isShared(TopicConfig topic) {
    return topic.name().equals(SagaDesk.TOPIC) && topic.writeQueues() == 1;
  }

  @Override
  public Optional<TopicConfig> configured(String topic) {
    return broker.topics().configured(topic).map(share::shown);
  }

  /**
   * Gives the topic the requested number of queues under each name, because tools send the same request to every broker.
   */
  @Override
  public void createOrUpdate(TopicConfig topic) {
    Optional<TopicConfig> now = broker.topics().route(topic.name());
    broker
        .topics()
        .createOrUpdate(
            Share.withQueues(
                topic,
                share.total(topic.readQueues(), now.map(TopicConfig::readQueues).orElse(0)),
                share.total(topic.writeQueues(), now.map(TopicConfig::writeQueues).orElse(0))));
  }

  @Override
  public List<TopicConfig> list() {
    return broker.topics().list().stream().map(share::shown).toList();
  }

  @Override
  public void delete(String topic) {
    broker.topics().delete(topic);
  }
}
