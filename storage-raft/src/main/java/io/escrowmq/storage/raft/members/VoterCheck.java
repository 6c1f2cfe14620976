package io.escrowmq.storage.raft.members;

import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Checks the voters of a cluster with an implied shard map, in which every member votes in every
 * shard.
 *
 * @param states the last heartbeat of each member, this member's own first
 */
public record VoterCheck(MemberList list, List<MemberState> states) {

  /**
   * A member that lags by more than this does not count towards the majority that must remain after
   * a removal. Some lag is tolerated, because a busy machine often falls behind briefly.
   */
  private static final long MAX_LAG_MS = Duration.ofSeconds(10).toMillis();

  /**
   * Allows only one change at a time: every listed member must be a voter in every shard, and no
   * other server may be. The member with the address {@code except} is exempt from this check.
   */
  public void requireNoPendingChange(String except) {
    List<String> members = list.current().addresses();
    for (ShardReplicas shard : replicas()) {
      if (shard.leader().isEmpty()) {
        throw StorageException.retriable(
            "shard " + shard.shard() + " has no leader now",
            "'./mq cluster status' shows the cause; try again when the shard has a leader.");
      }
      for (Replica replica : shard.replicas()) {
        boolean leaving = !members.contains(replica.member());
        if (!replica.member().equals(except) && (leaving || !votes(replica))) {
          throw StorageException.retriable(
              "another change is in progress: "
                  + replica.member()
                  + (leaving ? " is being removed from" : " has no vote yet in")
                  + " shard "
                  + shard.shard(),
              leaving
                  ? "Wait until './mq cluster status' no longer lists that member. If it"
                      + " stays listed, add it again."
                  : "Wait until './mq cluster status' reports no problems. If that member"
                      + " will never catch up, remove it first.");
        }
      }
    }
  }

  public boolean votesEverywhere(String member) {
    return replicas().stream()
        .allMatch(shard ->
            shard.replicas().stream().anyMatch(it -> it.member().equals(member) && votes(it)));
  }

  private static boolean votes(Replica replica) {
    return replica.role() == Role.LEADER || replica.role() == Role.FOLLOWER;
  }

  /** Checks that the remaining members can form a majority on their own. */
  public void requireMajority(String removed, Set<String> answering) {
    for (ShardReplicas shard : replicas()) {
      List<Replica> staying =
          shard.replicas().stream().filter(it -> !it.member().equals(removed)).toList();
      List<String> absent =
          staying.stream()
              .filter(it -> !answering.contains(it.member()) || it.behindMs() > MAX_LAG_MS)
              .map(Replica::member)
              .toList();
      int needed = staying.size() / 2 + 1;
      if (staying.size() - absent.size() < needed) {
        throw StorageException.refused(
            ("without %s, shard %s would need %s of the other %s members, and %s is"
                    + " unreachable or lagging")
                .formatted(
                    removed, shard.shard(), needed, staying.size(), String.join(", ", absent)),
            "Start that member and wait until it has caught up; if it is lost, remove it"
                + " instead.");
      }
    }
  }

  private List<ShardReplicas> replicas() {
    return ReplicaReport.of(list, states).shards(states.getFirst().shards().size()).stream()
        .map(ShardReplicas::withoutStandbys)
        .toList();
  }
}
