package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.security.Caller;
import java.util.List;
import java.util.Optional;

/** The topic routes that a name server provides. Thread-safe; may block. */
public interface Routes {

  /**
   * Returns the brokers that host the topic, in name order. A broker that is moving to another
   * server is included with its last address. Empty only if the topic does not exist.
   *
   * @throws BrokerException if the route cannot be determined
   */
  List<Route> of(String topic);

  /**
   * Returns the layout by which keys choose their queues. If empty, the routes define the layout,
   * and its version is {@link TopicLayout#FIRST_VERSION}.
   */
  default Optional<TopicLayout> layout(String topic) {
    return Optional.empty();
  }

  /** Returns all brokers in name order, each with its current or last address. */
  List<BrokerIdentity> brokers();

  /** Returns every topic that is configured on any broker, one entry per name, in name order. */
  List<TopicConfig> topics();

  /**
   * Removes a broker from the producers' routes, or restores it. The routes of a removed broker
   * show its topics without the write permission. Consumers are not affected, and a producer with a
   * cached route is not rejected. The setting persists until it is changed.
   *
   * @return the number of topics whose route changed; 0 if the broker does not exist or the setting
   *     was already in effect
   * @throws BrokerException with {@link ErrorCode#ILLEGAL_OPERATION} if the operation is not
   *     supported
   */
  int sending(String brokerName, boolean allowed);

  /**
   * Whether this server has lost contact with the other servers, so that its routes may be stale.
   * Clients should then try another name server. Cheap.
   */
  default boolean isCutOff() {
    return false;
  }

  /**
   * Returns the number of shards of the cluster, or 0 for a standalone server. The name servers of
   * a cluster have listeners of their own, which serve no broker. Cheap.
   */
  default int shardCount() {
    return 0;
  }

  /**
   * Returns the cluster's shards, for the protocol's own use; empty on a standalone server. Cheap.
   */
  default Optional<ShardDirectory> shardDirectory() {
    return Optional.empty();
  }

  /** Returns these routes for one caller; see {@link BrokerServices#as}. */
  default Routes as(Caller caller) {
    return this;
  }

  /** Returns the routes of a standalone broker. */
  static Routes ofOne(BrokerServices broker) {
    return new StandaloneRoutes(broker);
  }

  /**
   * A broker that hosts a topic.
   *
   * @param topic the topic's configuration on that broker
   */
  record Route(BrokerIdentity broker, TopicConfig topic) {}
}
