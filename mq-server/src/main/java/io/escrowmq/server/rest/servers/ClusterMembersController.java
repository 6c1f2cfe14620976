package io.escrowmq.server.rest.servers;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.placement.PlacementReport;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lists, adds and removes the members of a replicated store. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping("/api/v1/cluster/members")
record ClusterMembersController(NodeLifecycle lifecycle) {

  /**
   * A standby (a replica that never votes) counts as caught up if it lags by at most this much.
   * Under load, a standby always lags a little.
   */
  private static final long MAX_STANDBY_LAG_BYTES = 16 << 20;

  /**
   * All members.
   *
   * @param members the members in their order: member n leads shard n if that member is healthy.
   *     Empty if the store does not replicate itself
   */
  record MembersView(List<Member> members) {}

  /**
   * A server that stores replicas, or a witness.
   *
   * @param member the address at which the other members reach this one
   * @param server the server's name; empty while the member is unreachable
   * @param witness whether the member votes without keeping a replica
   * @param replicas the number of the member's replicas; absent for a server that is not in the
   *     shard map, such as a standby
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Member(
      String member, String server, State state, boolean witness, @Nullable Integer replicas) {}

  /** The state of a member. */
  enum State {
    /** The member has caught up, and votes in each shard that it stores. */
    VOTES,
    /** The member is catching up and does not vote yet. */
    JOINING,
    /** The member is being removed, and the others take over its shards. */
    LEAVING,
    /** The other members have not heard from this member recently. */
    SILENT,
    /** No leader reports the member's state. */
    UNKNOWN,
    /** The server is a standby that has caught up. It never votes. */
    STANDBY
  }

  /**
   * A server to add as a member. {@code member} is the address at which the other members reach it.
   *
   * @param standby true to refuse a server that was not started as a standby
   */
  record NewMember(String member, @Nullable Boolean standby) {}

  /** Lists the members of the store. */
  @GetMapping
  MembersView list() {
    return lifecycle.require() instanceof ClusterServer cluster
        ? view(cluster)
        : new MembersView(List.of());
  }

  /**
   * Adds a server that was started for this purpose as a member. The new member first catches up
   * and then gets its vote; the cluster's status shows the progress. After a growth or rebalance, a
   * cluster that lacks no replica gives the member none until the next rebalance.
   */
  @PostMapping
  @AnsweredBy(AnsweredBy.RouteTarget.FIRST_BROKER)
  @RequiresRole(Role.ADMIN)
  MembersView add(@RequestBody NewMember request) {
    ClusterServer cluster = require();
    if (Boolean.TRUE.equals(request.standby())) {
      cluster.members().addStandby(request.member());
    } else {
      cluster.members().add(request.member());
    }
    return view(cluster);
  }

  /**
   * Removes a member. The other members first take over its shards, and then it loses its vote. Its
   * replicas first move to members that lack them.
   */
  @DeleteMapping("/{member}")
  @AnsweredBy(AnsweredBy.RouteTarget.FIRST_BROKER)
  @RequiresRole(Role.ADMIN)
  MembersView remove(@PathVariable String member) {
    ClusterServer cluster = require();
    cluster.members().remove(member);
    return view(cluster);
  }

  private ClusterServer require() {
    if (lifecycle.require() instanceof ClusterServer cluster) {
      return cluster;
    }
    throw ApiException.conflict(
        "NO_MEMBERS",
        "This server does not share its store, so there are no members",
        "To replicate messages over several servers, use escrowmq.storage.type=raft:"
            + " docs/operating/cluster.md.");
  }

  private static MembersView view(ClusterServer cluster) {
    List<String> members = cluster.members().addresses();
    List<Replica> replicas =
        cluster.placement().requiredReplicas().stream()
            .map(ShardReplicas::replicas)
            .flatMap(List::stream)
            .toList();
    Optional<PlacementReport> map = cluster.placement().report();
    Set<String> all = new LinkedHashSet<>(members);
    replicas.forEach(replica -> all.add(replica.member()));
    return new MembersView(
        all.stream()
            .map(address -> {
              List<Replica> own =
                  replicas.stream().filter(it -> it.member().equals(address)).toList();
              return map.flatMap(report -> mapped(address, own, report))
                  .orElseGet(() -> unmapped(address, own, members.contains(address)));
            })
            .toList());
  }

  private static Optional<Member> mapped(
      String address, List<Replica> own, PlacementReport report) {
    return report.members().stream()
        .filter(it -> it.member().equals(address))
        .findFirst()
        .map(it -> {
          State running = gainsReplica(address, report) ? State.JOINING : state(own);
          State staying = it.reachable() ? running : State.SILENT;
          int replicas = report.shardsOf(address).size();
          return new Member(
              address,
              it.server(),
              it.leaving() ? State.LEAVING : staying,
              own.stream().anyMatch(Replica::witness),
              replicas);
        });
  }

  /** Whether the member is getting an additional replica of a shard, and not another member's. */
  private static boolean gainsReplica(String address, PlacementReport report) {
    return report.shards().stream()
        .flatMap(shard -> shard.moves().stream())
        .anyMatch(move -> move.from().isEmpty() && move.to().equals(address));
  }

  private static Member unmapped(String address, List<Replica> own, boolean listed) {
    return new Member(
        address,
        own.stream().map(Replica::server).findFirst().orElse(""),
        listed || has(own, ShardReplicas.Role.STANDBY) ? state(own) : State.LEAVING,
        own.stream().anyMatch(Replica::witness),
        null);
  }

  private static State state(List<Replica> memberReplicas) {
    if (has(memberReplicas, ShardReplicas.Role.UNKNOWN)) {
      return State.UNKNOWN;
    }
    if (memberReplicas.stream().anyMatch(candidate -> !candidate.connected())) {
      return State.SILENT;
    }
    if (has(memberReplicas, ShardReplicas.Role.STANDBY)) {
      return memberReplicas.stream()
              .allMatch(it -> it.behindBytes() >= 0 && it.behindBytes() <= MAX_STANDBY_LAG_BYTES)
          ? State.STANDBY
          : State.JOINING;
    }
    return has(memberReplicas, ShardReplicas.Role.JOINING) ? State.JOINING : State.VOTES;
  }

  private static boolean has(List<Replica> memberReplicas, ShardReplicas.Role role) {
    return memberReplicas.stream().anyMatch(candidate -> candidate.role() == role);
  }
}
