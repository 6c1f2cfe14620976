package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.List;
import java.util.Optional;

/**
 * The routes of a broker with several broker names. A topic's route lists every name, even one that
 * has no queue of the topic, because admin tools query all names.
 */
final class NamedRoutes implements Routes {

  private final BrokerServices broker;
  private final List<Routes> byName;

  NamedRoutes(BrokerServices broker, List<Routes> byName) {
    this.broker = broker;
    this.byName = byName;
  }

  @Override
  public List<Route> of(String topic) {
    return byName.stream().flatMap(routes -> routes.of(topic).stream()).toList();
  }

  @Override
  public List<BrokerIdentity> brokers() {
    return byName.stream().flatMap(routes -> routes.brokers().stream()).toList();
  }

  @Override
  public List<TopicConfig> topics() {
    return broker.topics().list();
  }

  @Override
  public int sending(String brokerName, boolean allowed) {
    return byName.stream().mapToInt(routes -> routes.sending(brokerName, allowed)).sum();
  }

  @Override
  public Optional<TopicLayout> layout(String topic) {
    return broker.topics().layout(topic);
  }
}
