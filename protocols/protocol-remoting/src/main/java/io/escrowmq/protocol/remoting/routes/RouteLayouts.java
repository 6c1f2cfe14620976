package io.escrowmq.protocol.remoting.routes;

import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.Routes.Route;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds the member {@code layouts} of a route, which only the light client reads. Stateless. */
final class RouteLayouts {

  /** The topic whose route lists every broker, and which every user may look up. */
  private static final String ALL_BROKERS_TOPIC = "EMQ_SYS_TX_JOINT";

  /** No broker has this version, so clients repeat the lookup before they send a keyed message. */
  private static final int INCOMPLETE = -1;

  private RouteLayouts() {}

  /** Returns the former layouts, and then the current one. May block. */
  static List<?> json(TopicLayout layout, List<Route> found, Routes routes) {
    if (routes.shardCount() == 0) {
      return List.of(Map.of("version", layout.version()));
    }
    List<Object> all = new ArrayList<>();
    for (TopicLayout each : Stream.concat(layout.earlier().stream(), Stream.of(layout)).toList()) {
      List<Object> brokers = new ArrayList<>();
      for (int shard : each.shards()) {
        Optional<BrokerIdentity> broker =
            brokerOf(shard, found).or(() -> brokerOf(shard, routes.of(ALL_BROKERS_TOPIC)));
        if (broker.isEmpty()) {
          return List.of(Map.of("version", INCOMPLETE));
        }
        brokers.add(
            Map.of(
                "name",
                broker.get().name(),
                "address",
                TopicRouteHandler.address(broker.get().address()),
                "queues",
                each.queuesOf(shard)));
      }
      all.add(Map.of("version", each.version(), "brokers", brokers));
    }
    return all;
  }

  /** The name of a cluster's broker ends with the number of its shard. */
  private static Optional<BrokerIdentity> brokerOf(int shard, List<Route> routes) {
    return routes.stream()
        .map(Route::broker)
        .filter(it -> it.name().endsWith("-" + shard))
        .findFirst();
  }
}
