package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.util.List;
import java.util.Optional;

/**
 * Checks one caller's permissions on routes. Any authenticated user may look up a route, so that a
 * client without permission on a topic reaches the broker and gets a permission error.
 */
record CheckedRoutes(Routes routes, PermissionChecker permissionChecker) implements Routes {

  @Override
  public Routes as(Caller caller) {
    return new CheckedRoutes(routes, permissionChecker.forCaller(caller));
  }

  @Override
  public List<Route> of(String topic) {
    Principal _ = permissionChecker.user();
    return routes.of(topic);
  }

  @Override
  public boolean isCutOff() {
    return routes.isCutOff();
  }

  @Override
  public List<BrokerIdentity> brokers() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return routes.brokers();
  }

  @Override
  public List<TopicConfig> topics() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return routes.topics();
  }

  @Override
  public int sending(String brokerName, boolean allowed) {
    permissionChecker.requireCluster(PermissionChecker.UPDATE);
    return routes.sending(brokerName, allowed);
  }

  @Override
  public int shardCount() {
    return routes.shardCount();
  }

  @Override
  public Optional<TopicLayout> layout(String topic) {
    Principal _ = permissionChecker.user();
    return routes.layout(topic);
  }

  @Override
  public Optional<ShardDirectory> shardDirectory() {
    return routes.shardDirectory();
  }
}
