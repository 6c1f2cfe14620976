package io.escrowmq.storage.raft.rescue;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Derives the member lists that rescues start. A generation is 100 times the number of the rescue,
 * plus the survivor's rank among the members, so that two survivors never start the same group. The
 * functions are pure.
 */
public final class RescuedLists {
  private static final int GENERATIONS_PER_RESCUE = 100;

  private RescuedLists() {}

  /** Returns the list in which the survivor is the only member, and has every shard. */
  public static VersionedList ofCluster(VersionedList lost, Endpoint survivor) {
    Optional<ShardMap> map =
        lost.recordedMap()
            .map(old ->
                new ShardMap(
                    old.clusterId(),
                    old.zones().entrySet().stream()
                        .filter(zone -> zone.getKey().equals(survivor.toString()))
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
                    Set.of(),
                    old.shards().stream().map(it -> rescued(it, lost, survivor)).toList(),
                    old.wantedReplicas()));
    return new VersionedList(
        VersionedList.firstVersionOf(nextGeneration(lost.generation(0), lost, survivor)),
        List.of(survivor),
        List.of(),
        map);
  }

  /**
   * Returns the list in which the survivor has the shard's only replica. After a rescue of shard 0,
   * the list is newer than any list that the lost group has committed.
   */
  public static VersionedList ofShard(VersionedList before, int shard, Endpoint survivor) {
    ShardMap map = before.recordedMap().orElseThrow();
    ShardPlacement placement = rescued(map.shard(shard), before, survivor);
    Set<String> leaving =
        map.leaving().stream()
            .filter(member -> !member.equals(survivor.toString()))
            .collect(Collectors.toSet());
    VersionedList next =
        before.withMap(
            map.with(shard, placement).withLeaving(leaving).withKeptReplicas(map.wantedReplicas()));
    return shard == 0
        ? next.withVersion(VersionedList.firstVersionOf(placement.generation()))
        : next;
  }

  private static ShardPlacement rescued(
      ShardPlacement lost, VersionedList list, Endpoint survivor) {
    return ShardPlacement.active(List.of(survivor.toString()))
        .withGeneration(nextGeneration(lost.generation(), list, survivor));
  }

  private static int nextGeneration(int lost, VersionedList list, Endpoint survivor) {
    int rank = list.addresses().stream().sorted().toList().indexOf("" + survivor);
    return (lost / GENERATIONS_PER_RESCUE + 1) * GENERATIONS_PER_RESCUE + rank + 1;
  }

  /**
   * Whether the survivor {@code own}, which is still the only member, must give way to another
   * survivor of the same cluster. A cluster that has added members continues, and otherwise the
   * higher generation.
   */
  public static boolean isSuperseded(VersionedList own, VersionedList other) {
    int ours = own.generation(0);
    int theirs = other.generation(0);
    return theirs != ours
        && theirs / GENERATIONS_PER_RESCUE >= ours / GENERATIONS_PER_RESCUE
        && (theirs > ours || other.members().size() > 1);
  }

  /**
   * Adds the changes that the lost group of shard 0 has committed, and of which its survivor knew
   * nothing. A shard that has changed since the rescue keeps its placement.
   *
   * @param known the list from which the rescue started
   * @param newer a later list of the lost group
   */
  public static VersionedList merge(
      VersionedList current, VersionedList known, VersionedList newer) {
    ShardMap base = known.recordedMap().orElseThrow();
    ShardMap theirs = newer.recordedMap().orElseThrow();
    ShardMap merged = current.recordedMap().orElseThrow();
    for (int shard = 1; shard < theirs.shards().size(); shard++) {
      if (shard == merged.shards().size()
          || (shard < base.shards().size() && merged.shard(shard).equals(base.shard(shard)))) {
        merged = merged.with(shard, theirs.shard(shard));
      }
    }
    Map<String, String> zones = new HashMap<>(theirs.zones());
    zones.putAll(merged.zones());
    ShardMap map = merged;
    List<Endpoint> members =
        Stream.concat(
                current.members().stream(),
                newer.members().stream()
                    .filter(it -> !known.members().contains(it) || isInvolved(map, it)))
            .distinct()
            .toList();
    zones.keySet().retainAll(members.stream().map(Endpoint::toString).toList());
    return new VersionedList(
        current.version(), members, current.standbys(), Optional.of(map.withZones(zones)));
  }

  private static boolean isInvolved(ShardMap map, Endpoint member) {
    return map.shards().stream().anyMatch(shard -> shard.involves(member.toString()));
  }
}
