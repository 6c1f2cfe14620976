package io.escrowmq.storage.raft;

import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Shard maps for tests. */
public final class TestMaps {

  private TestMaps() {}

  /** Returns a map in which every member stores every shard, and the members lead in turns. */
  public static ShardMap everywhere(List<String> members, Map<String, String> zones, int shards) {
    List<ShardPlacement> placements = new ArrayList<>();
    for (int shard = 0; shard < shards; shard++) {
      List<String> replicas = new ArrayList<>(members);
      Collections.rotate(replicas, -shard);
      placements.add(ShardPlacement.active(replicas));
    }
    return new ShardMap(zones, Set.of(), placements);
  }
}
