package io.escrowmq.storage.raft.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The location of every shard's replicas. The map is part of the member list and has its version.
 * Members are named as {@code host:port}.
 *
 * @param clusterId the random number that the cluster got with its first recorded map, or {@link
 *     #NO_CLUSTER} in a map that is not recorded
 * @param zones the zone of each member that has one
 * @param leaving the members that are removed from the list when no shard involves them
 * @param shards the placement of each shard, by shard number
 */
public record ShardMap(
    long clusterId, Map<String, String> zones, Set<String> leaving, List<ShardPlacement> shards) {

  /** Stands for a missing cluster id. */
  public static final long NO_CLUSTER = 0;

  public ShardMap {
    zones = Map.copyOf(zones);
    leaving = Set.copyOf(leaving);
    shards = List.copyOf(shards);
  }

  /** Creates a map that is not recorded. */
  public ShardMap(Map<String, String> zones, Set<String> leaving, List<ShardPlacement> shards) {
    this(NO_CLUSTER, zones, leaving, shards);
  }

  public ShardPlacement shard(int shard) {
    return shards.get(shard);
  }

  /** Returns the member's zone, or an empty string if it has none. */
  public String zone(String member) {
    return zones.getOrDefault(member, "");
  }

  /** Replaces a shard's placement, or appends it if the shard is the next one. */
  public ShardMap with(int shard, ShardPlacement placement) {
    List<ShardPlacement> next = new ArrayList<>(shards);
    if (shard == next.size()) {
      next.add(placement);
    } else {
      next.set(shard, placement);
    }
    return withShards(next);
  }

  public ShardMap withClusterId(long next) {
    return new ShardMap(next, zones, leaving, shards);
  }

  public ShardMap withShards(List<ShardPlacement> next) {
    return new ShardMap(clusterId, zones, leaving, next);
  }

  public ShardMap withZones(Map<String, String> next) {
    return new ShardMap(clusterId, next, leaving, shards);
  }

  public ShardMap withLeaving(Set<String> next) {
    return new ShardMap(clusterId, zones, next, shards);
  }
}
