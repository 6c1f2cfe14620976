package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reports each shard's replicas from the last states of the reachable members. The leader's view
 * takes precedence.
 */
public record ReplicaReport(
    MemberList.VersionedList list, Optional<Endpoint> witness, Map<String, MemberState> states) {

  /** A member that reports itself as a shard's leader. */
  private record Leader(String member, MemberState.LedShard shard) {}

  public static ReplicaReport of(MemberList list, List<MemberState> states) {
    return new ReplicaReport(
        list.current(),
        list.witness(),
        states.stream()
            .collect(
                Collectors.toMap(MemberState::member, Function.identity(), (_, newer) -> newer)));
  }

  public List<ShardReplicas> shards(int count) {
    return IntStream.range(0, count).mapToObj(this::shard).toList();
  }

  private ShardReplicas shard(int shard) {
    Optional<Leader> leader =
        states.values().stream()
            .flatMap(state ->
                state.ledShards().stream().map(ledShard -> new Leader(state.member(), ledShard)))
            .filter(known -> known.shard().shard() == shard)
            .max(Comparator.comparingLong(known -> known.shard().epoch()));
    Set<String> all = new LinkedHashSet<>();
    list.receivers(shard).forEach(member -> all.add(member.toString()));
    leader.ifPresent(known -> addFormer(known, all));
    return new ShardReplicas(
        shard,
        all.stream().map(member -> replica(shard, member, leader)).toList(),
        refusals(shard));
  }

  private Map<String, String> refusals(int shard) {
    return states.values().stream()
        .flatMap(state ->
            state.shards().stream()
                .filter(status -> status.shard() == shard && !status.fitness().acceptsMessages())
                .map(status -> Map.entry(state.member(), status.fitness().refusalReason())))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /**
   * Adds removed members, which keep their vote or leadership until the other members have taken
   * over.
   */
  private static void addFormer(Leader leader, Set<String> all) {
    all.add(leader.member());
    leader.shard().followers().stream()
        .filter(MemberState.Follower::votes)
        .forEach(follower -> all.add(follower.member()));
  }

  private Replica replica(int shard, String member, Optional<Leader> leader) {
    MemberState state = states.get(member);
    String server = state == null ? "" : state.server().name();
    boolean isWitness = witness.filter(it -> it.toString().equals(member)).isPresent();
    boolean isStandby = list.standbys().stream().anyMatch(it -> it.toString().equals(member));
    Role withoutVote = isStandby ? Role.STANDBY : Role.JOINING;
    boolean isReplica =
        list.placement(shard).filter(it -> it.replicas().contains(member)).isPresent();
    if (leader.isPresent() && leader.get().member().equals(member)) {
      return new Replica(member, server, Role.LEADER, true, 0, 0, isWitness);
    }
    return leader.stream()
        .flatMap(known -> known.shard().followers().stream())
        .filter(follower -> follower.member().equals(member))
        .findFirst()
        .map(it ->
            new Replica(
                member,
                server,
                it.votes() ? Role.FOLLOWER : withoutVote,
                it.connected(),
                it.behindBytes(),
                it.behindMs(),
                isWitness))
        .orElseGet(() ->
            new Replica(
                member,
                server,
                isStandby || !isReplica ? withoutVote : Role.UNKNOWN,
                state != null,
                -1,
                -1,
                isWitness));
  }
}
