package io.escrowmq.server.rest.servers;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.node.EscrowCluster;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.node.ReplicaTrouble;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.Needs;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.ShardReplicas;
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

/** Who serves and who keeps what, where several servers do it, and whether one may be stopped. */
@RestController
@Needs(Role.LOOK)
@AnsweredBy(AnsweredBy.Who.THIS_SERVER)
@RequestMapping("/api/v1/cluster")
record ClusterStatusController(NodeLifecycle lifecycle, ServerRecords records) {

  /**
   * The servers together, as this one knows them.
   *
   * @param well true if nothing is wrong: any one server may be stopped
   * @param server this one; empty if it has its store for itself
   * @param drained whether it gives its shards away
   */
  record StatusView(
      boolean well, List<Trouble> troubles, String server, boolean drained, List<Shard> shards) {}

  /** Something that is wrong, and what to do. */
  record Trouble(String text, String remedy) {}

  /**
   * A part of the store, which is a broker to clients.
   *
   * @param server who serves it; empty if nobody does
   * @param replicas its copies; none where servers share a database
   */
  record Shard(int shard, String broker, String server, String address, List<Replica> replicas) {}

  /**
   * A member's copy of a shard.
   *
   * @param member its address in {@code storage.raft.members}
   * @param server its name; empty while it is silent
   * @param role {@code LEADER}, {@code FOLLOWER}, {@code JOINING} (no vote until it has everything)
   *     or {@code UNKNOWN}
   * @param behindBytes what it lacks; absent if no leader knows
   * @param behindMs for how long it has lacked something or has been silent
   * @param witness whether it votes and has no copy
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

  /** Who serves each shard, who keeps copies and how far they are, what is wrong. */
  @GetMapping("/status")
  StatusView status() {
    RunningServer node = lifecycle.require();
    Set<Trouble> troubles = new LinkedHashSet<>();
    NodeHealth health = node.health();
    if (!health.reason().isEmpty()) {
      troubles.add(new Trouble(health.reason(), health.remedy()));
    }
    if (!(node instanceof EscrowCluster cluster)) {
      return new StatusView(troubles.isEmpty(), List.copyOf(troubles), "", false, List.of());
    }
    for (ReplicaTrouble trouble : cluster.replicaTroubles()) {
      troubles.add(new Trouble(trouble.text(), trouble.remedy()));
    }
    return new StatusView(
        troubles.isEmpty(),
        List.copyOf(troubles),
        cluster.serverName(),
        cluster.isDrained(),
        shards(cluster));
  }

  private static List<Shard> shards(EscrowCluster cluster) {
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
   * Has this server give its shards to the others, each as soon as one can serve it at once. It
   * takes none back before it is started again, unless nobody else can serve them.
   */
  @PostMapping("/drain")
  @Needs(Role.ADMIN)
  StatusView drain() {
    return drain(true);
  }

  /** Lets this server have shards again. */
  @DeleteMapping("/drain")
  @Needs(Role.ADMIN)
  StatusView undo() {
    return drain(false);
  }

  private StatusView drain(boolean wanted) {
    if (!(lifecycle.require() instanceof EscrowCluster cluster)) {
      throw ApiException.conflict(
          "NO_OTHER_SERVER",
          "This server has its store for itself, nobody else can serve it",
          "Just stop it: clients go on when it is back. With several servers none has to wait:"
              + " docs/operating/cluster.md.");
    }
    // Before it has no broker any more that could record it.
    records.write(wanted ? "server.drain" : "server.undrain", cluster.serverName(), Map.of());
    cluster.drain(wanted);
    return status();
  }
}
