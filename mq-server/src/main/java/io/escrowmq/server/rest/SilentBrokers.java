package io.escrowmq.server.rest;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.RunningServer;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Names the brokers that are known not to answer, without asking them. */
public final class SilentBrokers {

  private SilentBrokers() {}

  /** A lease outlasts the failure of its shard's database, so the leases alone do not tell. */
  public static List<String> of(RunningServer server) {
    if (!(server instanceof ClusterServer cluster)) {
      return List.of();
    }
    Set<Integer> unavailable =
        cluster.placement().problems().stream()
            .filter(it -> it.isOutage())
            .flatMap(it -> it.shards().stream())
            .collect(Collectors.toSet());
    return cluster.shards().stream()
        .filter(
            it -> cluster.hasStaleLeases() || !it.isServed() || unavailable.contains(it.shard()))
        .map(it -> cluster.brokerOf(it.shard()))
        .toList();
  }
}
