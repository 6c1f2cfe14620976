package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.List;
import java.util.Optional;

/**
 * The routes of a standalone broker. Whether the broker is closed to producers is stored in the
 * broker's named values, so the setting survives a restart. Thread-safe.
 */
final class StandaloneRoutes implements Routes {

  private static final String NAMESPACE = "ESCROWMQ_ROUTES";
  private static final String CLOSED_TO_SENDERS = "closed-to-senders:";

  private final BrokerServices broker;
  private final Object lock = new Object();
  private volatile Optional<Boolean> closed = Optional.empty();

  StandaloneRoutes(BrokerServices broker) {
    this.broker = broker;
  }

  @Override
  public List<Route> of(String topic) {
    Optional<TopicConfig> config = broker.topics().route(topic);
    if (config.isEmpty()) {
      return List.of();
    }
    TopicConfig published = isClosed() ? config.get().closedToSenders() : config.get();
    return List.of(new Route(broker.identity(), published));
  }

  @Override
  public List<BrokerIdentity> brokers() {
    return List.of(broker.identity());
  }

  @Override
  public List<TopicConfig> topics() {
    return broker.topics().list();
  }

  @Override
  public int sending(String brokerName, boolean allowed) {
    if (!brokerName.equals(broker.identity().name())) {
      return 0;
    }
    synchronized (lock) {
      if (isClosed() != allowed) {
        return 0;
      }
      NamedValues values = broker.operations().values();
      if (allowed) {
        values.remove(NAMESPACE, key());
      } else {
        values.put(NAMESPACE, key(), "true");
      }
      closed = Optional.of(!allowed);
    }
    return (int) broker.topics().list().stream().filter(TopicConfig::writable).count();
  }

  private boolean isClosed() {
    Optional<Boolean> known = closed;
    if (known.isPresent()) {
      return known.get();
    }
    synchronized (lock) {
      if (closed.isEmpty()) {
        closed = Optional.of(broker.operations().values().find(NAMESPACE, key()).isPresent());
      }
      return closed.get();
    }
  }

  private String key() {
    return CLOSED_TO_SENDERS + broker.identity().name();
  }

  @Override
  public Optional<TopicLayout> layout(String topic) {
    return broker.topics().layout(topic);
  }
}
