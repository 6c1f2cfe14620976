package io.escrowmq.storage.raft.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Orders each shard's replicas so that the members are the preferred leaders of equal numbers of
 * shards after all moves. A shard keeps its leader unless the balance needs another.
 */
final class LeaderBalancer {

  /** For each shard, the members that can lead it after its moves. */
  private final List<List<String>> eligible = new ArrayList<>();

  private final List<String> leaders = new ArrayList<>();

  /** The shards that each member leads. */
  private final Map<String, NavigableSet<Integer>> led = new HashMap<>();

  private final int firstShard;

  private LeaderBalancer(ShardMap map, int firstShard) {
    this.firstShard = firstShard;
    for (ShardPlacement placement : map.shards()) {
      ledShards(placement.target().getFirst()).add(leaders.size());
      leaders.add(placement.target().getFirst());
      eligible.add(
          placement.replicas().stream()
              .map(member -> ledBy(placement, member).target().getFirst())
              .distinct()
              .toList());
    }
  }

  /** Returns the map with balanced leaders. Only the shards from {@code firstShard} on change. */
  static ShardMap balance(ShardMap map, int firstShard) {
    LeaderBalancer balancer = new LeaderBalancer(map, firstShard);
    boolean changed = true;
    while (changed) {
      changed = balancer.relieveOne();
    }
    List<ShardPlacement> shards = new ArrayList<>();
    for (ShardPlacement placement : map.shards()) {
      String leader = balancer.leaders.get(shards.size());
      shards.add(
          placement.replicas().stream()
              .map(member -> ledBy(placement, member))
              .filter(ordered -> ordered.target().getFirst().equals(leader))
              .findFirst()
              .orElseThrow());
    }
    return map.withShards(shards);
  }

  private static ShardPlacement ledBy(ShardPlacement placement, String member) {
    List<String> order = new ArrayList<>(placement.replicas());
    Collections.swap(order, 0, order.indexOf(member));
    return placement.withOrder(order);
  }

  private NavigableSet<Integer> ledShards(String member) {
    return led.computeIfAbsent(member, _ -> new TreeSet<>());
  }

  private boolean relieveOne() {
    // A member that a failed search has visited fails again with the same limit.
    Map<Integer, Set<String>> visited = new HashMap<>();
    for (String member : leaders.stream().distinct().toList()) {
      int limit = ledShards(member).size() - 2;
      if (passOn(member, limit, visited.computeIfAbsent(limit, _ -> new HashSet<>()))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Passes one of the member's shards to a member that leads at most {@code limit}, or else to a
   * member that can pass on one of its own.
   */
  private boolean passOn(String member, int limit, Set<String> visited) {
    if (!visited.add(member)) {
      return false;
    }
    for (boolean direct : List.of(true, false)) {
      for (int shard : ledShards(member).tailSet(firstShard, true).descendingSet()) {
        for (String next : eligible.get(shard)) {
          if (direct ? ledShards(next).size() <= limit : passOn(next, limit, visited)) {
            ledShards(member).remove(shard);
            ledShards(next).add(shard);
            leaders.set(shard, next);
            return true;
          }
        }
      }
    }
    return false;
  }
}
