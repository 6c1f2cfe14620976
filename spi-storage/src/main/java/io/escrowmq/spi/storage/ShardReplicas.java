package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The replicas of a shard, for a {@link SharedStore} with built-in replication.
 *
 * @param shard the shard number
 * @param replicas in the order in which the members are configured
 * @param refusals the members that would reject messages as leader, each with the reason, such as a
 *     full disk
 */
public record ShardReplicas(int shard, List<Replica> replicas, Map<String, String> refusals) {

  public ShardReplicas {
    replicas = List.copyOf(replicas);
    refusals = Map.copyOf(refusals);
  }

  /** Creates an instance in which all members accept messages. */
  public ShardReplicas(int shard, List<Replica> replicas) {
    this(shard, replicas, Map.of());
  }

  /** Returns the leader, if known. */
  public Optional<Replica> leader() {
    return replicas.stream().filter(replica -> replica.role() == Role.LEADER).findFirst();
  }

  /** Returns the shard without the replicas that never count towards a majority. */
  public ShardReplicas withoutStandbys() {
    return new ShardReplicas(
        shard, replicas.stream().filter(it -> it.role() != Role.STANDBY).toList(), refusals);
  }

  /** The role of a replica. */
  public enum Role {
    /** Orders the writes and serves the shard. Votes. */
    LEADER,
    /** Acknowledges the leader's writes. Votes. */
    FOLLOWER,
    /** Does not vote until it has replicated the whole shard. */
    JOINING,
    /** No leader has reported the role. */
    UNKNOWN,
    /** Receives the log asynchronously. Never votes or leads. */
    STANDBY
  }

  /**
   * A replica or a witness. A witness votes and keeps the tail of the log, but has no copy of the
   * store.
   *
   * @param member the address that members use to communicate
   * @param server the name of the member's process; empty while the member is unreachable
   * @param connected false if the leader, or this server when there is no leader, has not heard
   *     from the member recently
   * @param behindBytes the member's lag in log bytes at its last report; -1 if no leader reports it
   * @param behindMs how long the member has been lagging; -1 if no leader reports it
   * @param witness true if the member keeps no copy and never serves the shard
   */
  public record Replica(
      String member,
      String server,
      Role role,
      boolean connected,
      long behindBytes,
      long behindMs,
      boolean witness) {

    /** Creates a replica that is not a witness. */
    public Replica(
        String member,
        String server,
        Role role,
        boolean connected,
        long behindBytes,
        long behindMs) {
      this(member, server, role, connected, behindBytes, behindMs, false);
    }
  }
}
