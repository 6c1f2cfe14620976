package io.escrowmq.server.rest.servers;

import io.escrowmq.node.EscrowCluster;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.Needs;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** The servers that keep a replicated store: who they are, and how one comes or goes. */
@RestController
@Needs(Role.LOOK)
@AnsweredBy(AnsweredBy.Who.THIS_SERVER)
@RequestMapping("/api/v1/cluster/members")
record ClusterMembersController(NodeLifecycle lifecycle) {

  /**
   * All members.
   *
   * @param members in their order: shard n is led by number n, if that one is well. Empty if the
   *     store does not replicate by itself
   */
  record MembersView(List<Member> members) {}

  /**
   * A server that keeps a copy of everything, or a witness.
   *
   * @param member the address at which members speak to each other
   * @param server its name; empty while it is silent
   * @param witness whether it votes and has no copy
   */
  record Member(String member, String server, State state, boolean witness) {}

  /** What a member is to the others. */
  enum State {
    /** It has everything and a vote. */
    VOTES,
    /** It has no vote until it has everything. */
    JOINING,
    /** It is being removed: the others take over what it has. */
    LEAVING,
    /** The others have not heard of it lately. */
    SILENT,
    /** No leader says. */
    UNKNOWN
  }

  /** A server that is to be a member; {@code member} is its address among them. */
  record NewMember(String member) {}

  /** The members of the store. */
  @GetMapping
  MembersView list() {
    return lifecycle.require() instanceof EscrowCluster cluster
        ? view(cluster)
        : new MembersView(List.of());
  }

  /**
   * Makes a server that was started for it a member. It fetches everything first, and gets its vote
   * then: the status tells.
   */
  @PostMapping
  @AnsweredBy(AnsweredBy.Who.FIRST_BROKER)
  @Needs(Role.ADMIN)
  MembersView add(@RequestBody NewMember wanted) {
    EscrowCluster cluster = require();
    cluster.members().add(wanted.member());
    return view(cluster);
  }

  /** Has the others go on without a member: they take over what it serves, and then its votes. */
  @DeleteMapping("/{member}")
  @AnsweredBy(AnsweredBy.Who.FIRST_BROKER)
  @Needs(Role.ADMIN)
  MembersView remove(@PathVariable String member) {
    EscrowCluster cluster = require();
    cluster.members().remove(member);
    return view(cluster);
  }

  private EscrowCluster require() {
    if (lifecycle.require() instanceof EscrowCluster cluster) {
      return cluster;
    }
    throw ApiException.conflict(
        "NO_MEMBERS",
        "This server has its store for itself, there are no members",
        "Several servers keep each message with escrowmq.storage.type=raft:"
            + " docs/operating/cluster.md.");
  }

  private static MembersView view(EscrowCluster cluster) {
    List<String> members = cluster.members().addresses();
    List<Replica> replicas =
        cluster.replicas().stream().map(ShardReplicas::replicas).flatMap(List::stream).toList();
    Set<String> all = new LinkedHashSet<>(members);
    replicas.forEach(replica -> all.add(replica.member()));
    return new MembersView(
        all.stream()
            .map(address -> {
              List<Replica> copies =
                  replicas.stream().filter(copy -> copy.member().equals(address)).toList();
              String server = copies.stream().map(Replica::server).findFirst().orElse("");
              return new Member(
                  address,
                  server,
                  members.contains(address) ? state(copies) : State.LEAVING,
                  copies.stream().anyMatch(Replica::witness));
            })
            .toList());
  }

  private static State state(List<Replica> copies) {
    if (has(copies, ShardReplicas.Role.UNKNOWN)) {
      return State.UNKNOWN;
    }
    if (copies.stream().anyMatch(copy -> !copy.connected())) {
      return State.SILENT;
    }
    return has(copies, ShardReplicas.Role.JOINING) ? State.JOINING : State.VOTES;
  }

  private static boolean has(List<Replica> copies, ShardReplicas.Role role) {
    return copies.stream().anyMatch(copy -> copy.role() == role);
  }
}
