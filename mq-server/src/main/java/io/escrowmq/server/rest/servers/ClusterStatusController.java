package io.escrowmq.server.rest.servers;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.KeyUsage;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.node.ReplicaTrouble;
import io.escrowmq.node.RunningServer;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.StorageException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Reports which server serves and replicates each shard, and whether a server can be stopped
 * safely.
 */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping("/api/v1/cluster")
record ClusterStatusController(NodeLifecycle lifecycle, ServerAuditRecorder auditRecorder) {

  /**
   * The state of the cluster as this server knows it.
   *
   * @param well true if there are no problems, so that any single server may be stopped
   * @param server this server's name; empty if it does not share its store
   * @param drained whether this server is handing its shards over to the others
   * @param mayStop true if this server's drain is complete, and no problem remains except shards
   *     that have long been unserved
   * @param placement the zones, databases, sizes and moves; absent if the store reports none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record StatusView(
      boolean well,
      List<Trouble> troubles,
      String server,
      boolean drained,
      boolean mayStop,
      List<Shard> shards,
      @Nullable PlacementView placement) {}

  /** A problem and its remedy. */
  record Trouble(String text, String remedy) {}

  /**
   * A shard: one partition of the store, with its own leader. Clients see each shard as a broker.
   *
   * @param server the server that serves the shard; empty if there is none
   * @param replicas the shard's replicas; empty on a database
   */
  record Shard(int shard, String broker, String server, String address, List<Replica> replicas) {}

  /**
   * A member's replica of a shard.
   *
   * @param member the member's address in {@code storage.raft.members}
   * @param server the server's name; empty while the member is unreachable
   * @param role {@code LEADER}, {@code FOLLOWER}, {@code STANDBY}, {@code JOINING} (no vote until
   *     it has caught up) or {@code UNKNOWN}
   * @param behindBytes the replica's lag in bytes; absent if no leader knows it
   * @param behindMs how long the replica has lagged or has been unreachable
   * @param witness whether the member votes without keeping a replica
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Replica(
      String member,
      String server,
      ShardReplicas.Role role,
      boolean connected,
      @Nullable Long behindBytes,
      @Nullable Long behindMs,
      boolean witness) {

    static Replica of(ShardReplicas.Replica it) {
      return new Replica(
          it.member(),
          it.server(),
          it.role(),
          it.connected(),
          it.behindBytes() < 0 ? null : (Long) it.behindBytes(),
          it.behindMs() < 0 ? null : (Long) it.behindMs(),
          it.witness());
    }
  }

  /** Returns the server of each shard, the replicas with their lag, and any problems. */
  @GetMapping("/status")
  StatusView status() {
    RunningServer node = lifecycle.require();
    Set<Trouble> troubles = new LinkedHashSet<>();
    NodeHealth health = node.health();
    if (node instanceof ClusterServer cluster) {
      cluster.placement().problems().stream()
          .filter(PlacementProblem::isOutage)
          .forEach(it -> troubles.add(new Trouble(it.text(), it.remedy())));
    }
    boolean outage = !troubles.isEmpty();
    if (!health.reason().isEmpty()) {
      troubles.add(new Trouble(health.reason(), health.remedy()));
    }
    if (health.canSend() && !outage) {
      troubles.addAll(keyTroubles(node));
    }
    if (!(node instanceof ClusterServer cluster)) {
      return new StatusView(
          troubles.isEmpty(), List.copyOf(troubles), "", false, false, List.of(), null);
    }
    for (ReplicaTrouble trouble : cluster.replicaTroubles()) {
      troubles.add(new Trouble(trouble.text(), trouble.remedy()));
    }
    PlacementView placement = PlacementView.of(cluster);
    return new StatusView(
        troubles.isEmpty(),
        List.copyOf(troubles),
        cluster.serverName(),
        cluster.isDrained(),
        cluster.mayStop(),
        shards(cluster),
        placement.movable() || !placement.databases().isEmpty() ? placement : null);
  }

  private static List<Trouble> keyTroubles(RunningServer node) {
    try {
      return node.keyUsage(KeyUsage.SAMPLE_ROWS).problems().stream()
          .map(it -> new Trouble(String.valueOf(it.getMessage()), OwnCommand.in(it.remedy())))
          .toList();
    } catch (StorageException e) {
      return List.of(new Trouble("the users cannot be read: " + e.getMessage(), e.remedy()));
    }
  }

  private static List<Shard> shards(ClusterServer cluster) {
    List<ShardReplicas> replicas = cluster.replicas();
    return cluster.shards().stream()
        .map(shard -> shard(cluster.brokerOf(shard.shard()), shard, replicas))
        .toList();
  }

  private static Shard shard(String broker, ShardState shard, List<ShardReplicas> replicas) {
    return new Shard(
        shard.shard(),
        broker,
        shard.isServed() ? shard.server() : "",
        shard.isServed() ? shard.address() : "",
        replicas.stream()
            .filter(copies -> copies.shard() == shard.shard())
            .flatMap(copies -> copies.replicas().stream())
            .map(Replica::of)
            .toList());
  }

  /**
   * Drains this server: each shard is handed over as soon as another server can serve it without
   * delay. The server takes no shards back until it is restarted or the drain is undone, unless no
   * other server can serve them.
   */
  @PostMapping("/drain")
  @RequiresRole(Role.ADMIN)
  StatusView drain() {
    return drain(true);
  }

  /** Undoes a drain, so that this server may serve shards again. */
  @DeleteMapping("/drain")
  @RequiresRole(Role.ADMIN)
  StatusView undo() {
    return drain(false);
  }

  private StatusView drain(boolean drained) {
    if (!(lifecycle.require() instanceof ClusterServer cluster)) {
      throw ApiException.conflict(
          "NO_OTHER_SERVER",
          "This server does not share its store, so no other server can take over",
          "Stop the server without draining: clients continue after its restart. With"
              + " several servers, clients do not have to wait: docs/operating/cluster.md.");
    }
    // The audit record is written before the drain, while this server still has a broker that can
    // store the record.
    auditRecorder.write(
        drained ? "server.drain" : "server.undrain", cluster.serverName(), Map.of());
    cluster.drain(drained);
    return status();
  }
}
