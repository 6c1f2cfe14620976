package io.escrowmq.node;

import io.escrowmq.node.isolation.ClusterView;
import io.escrowmq.node.isolation.OutdatedServerCheck;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageHealth;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Derives a running cluster server's health from the shared store and the shards. Never blocks. */
final class ClusterHealthCheck {
  private final ClusterServer server;
  private final SharedStore store;
  private final ShardLeaseManager leaseManager;
  private final IntFunction<@Nullable EscrowNode> nodeOf;

  ClusterHealthCheck(
      ClusterServer server,
      SharedStore store,
      ShardLeaseManager leaseManager,
      IntFunction<@Nullable EscrowNode> nodeOf) {
    this.server = server;
    this.store = store;
    this.leaseManager = leaseManager;
    this.nodeOf = nodeOf;
  }

  /** Returns the health; {@code listening} has the state of each protocol. */
  NodeHealth evaluate(Map<String, Boolean> listening) {
    ClusterView view = leaseManager.view();
    if (!view.error().isEmpty()) {
      StorageHealth down =
          new StorageHealth(
              StorageHealth.State.DOWN,
              "the shared store is not responding: " + view.error(),
              view.remedy());
      return new NodeHealth(false, down.reason(), down.remedy(), down, listening);
    }
    Optional<PlacementProblem> outage =
        server.placement().problems().stream().filter(PlacementProblem::isOutage).findFirst();
    if (outage.isPresent()) {
      return new NodeHealth(
          view.servesAnyShard(),
          outage.get().text(),
          outage.get().remedy(),
          StorageHealth.UP,
          listening);
    }
    for (OwnedShard shard : leaseManager.owned()) {
      EscrowNode node = nodeOf.apply(shard.shard());
      if (node != null && !node.health().canSend()) {
        return failedShard(shard.shard(), node.health(), view, listening);
      }
    }
    return clusterHealth(view, listening);
  }

  /**
   * A shard notices its database's failure before the leases do. All servers would then leave a
   * load balancer together, although the other databases accept messages.
   */
  private NodeHealth failedShard(
      int shard, NodeHealth health, ClusterView view, Map<String, Boolean> listening) {
    String reason = "shard " + shard + ": " + health.reason();
    boolean othersServe =
        view.shards().stream()
            .anyMatch(it ->
                it.isServed() && !store.databaseOf(it.shard()).equals(store.databaseOf(shard)));
    StorageHealth storage =
        othersServe
            ? new StorageHealth(StorageHealth.State.DEGRADED, reason, health.remedy())
            : health.storage();
    return new NodeHealth(othersServe, reason, health.remedy(), storage, listening);
  }

  /**
   * Whether this drained server serves no shard, every shard is served or has long been down, and
   * the remaining replicas can do without this server.
   */
  boolean isDrainComplete() {
    if (leaseManager.isDrained() && isUnusedOutsider()) {
      return true;
    }
    NodeHealth health = server.health();
    return leaseManager.isDrained()
        && health.canSend()
        && health.storage().state() == StorageHealth.State.UP
        && server.replicaTroubles().isEmpty()
        && leaseManager.view().shards().stream()
            .allMatch(shard ->
                shard.isServed()
                    ? !shard.server().equals(server.serverName())
                    : leaseManager.isDown(shard.shard()));
  }

  /** No shard needs such a server, however unhealthy the cluster is. */
  private boolean isUnusedOutsider() {
    // Members are added and removed shard by shard, so an outsider can have some votes.
    return store.members().outsider().isPresent()
        && leaseManager.owned().isEmpty()
        && store.replicas().stream()
            .flatMap(shard -> shard.replicas().stream())
            .filter(it -> it.server().equals(server.serverName()))
            .noneMatch(it -> it.role() == Role.LEADER || it.role() == Role.FOLLOWER);
  }

  /** Leaves out the problems of archives, which each broker reports for itself. */
  private Optional<StorageHealth> degradedShard() {
    return leaseManager.owned().stream()
        .map(shard -> nodeOf.apply(shard.shard()))
        .filter(Objects::nonNull)
        .map(node -> node.health().storage())
        .filter(health -> health.state() == StorageHealth.State.DEGRADED)
        .filter(health ->
            server.archives().values().stream()
                .flatMap(archive -> archive.problems().stream())
                .noneMatch(problem -> problem.remedy().equals(health.remedy())))
        .findFirst();
  }

  private NodeHealth clusterHealth(ClusterView view, Map<String, Boolean> listening) {
    List<Integer> unserved =
        view.shards().stream().filter(shard -> !shard.isServed()).map(ShardState::shard).toList();
    Optional<StorageHealth> conflict =
        OutdatedServerCheck.refusal(view.servers())
            .map(it ->
                new StorageHealth(StorageHealth.State.DEGRADED, it, OutdatedServerCheck.REMEDY))
            .or(() ->
                leaseManager
                    .unreadableShards()
                    .refusal()
                    .map(it ->
                        new StorageHealth(StorageHealth.State.DEGRADED, it, StoreFeatures.REMEDY)));
    if (conflict.isPresent()) {
      StorageHealth outdated = conflict.get();
      return new NodeHealth(
          unserved.size() < view.shards().size(),
          outdated.reason(),
          outdated.remedy(),
          outdated,
          listening);
    }
    if (unserved.isEmpty()) {
      StorageHealth storage =
          server.replicaTroubles().stream()
              .findFirst()
              .map(it -> new StorageHealth(StorageHealth.State.DEGRADED, it.text(), it.remedy()))
              .or(this::degradedShard)
              .orElse(StorageHealth.UP);
      return new NodeHealth(true, storage.reason(), storage.remedy(), storage, listening);
    }
    return new NodeHealth(
        unserved.size() < view.shards().size(),
        "no server serves shards " + unserved,
        "Wait a few seconds for a server to take them over. If none does, check the server logs.",
        StorageHealth.UP,
        listening);
  }
}
