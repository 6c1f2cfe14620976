package io.escrowmq.storage.raft.placement;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.placement.PlacementPlan.MemberUse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Admits a change of the shard map only if its members have the disk and the memory for the
 * replicas that it gives them. Moves that were planned earlier are charged too. The methods are
 * pure.
 *
 * @param before the map before the change
 * @param capacities the capacity of each member that reports one; other members are not checked
 * @param shardBytes the size of each shard's log; negative if unknown
 * @param copiedBytes the size of each running move's copy, by shard, which the disk already has
 * @param unreachable the members that do not respond
 */
public record CapacityAdmission(
    ShardMap before,
    Map<String, MemberCapacity> capacities,
    List<Long> shardBytes,
    Map<Integer, Long> copiedBytes,
    Set<String> unreachable) {
  private static final int MEGABYTE_SHIFT = 20;

  /** The effect of a map's moves and new shards on one disk. */
  private static final class Demand {
    private long growthBytes;
    private long largestCostBytes;
    private long largestLogBytes;

    /** A replica is deleted only after its copy, so the largest copy must fit in any case. */
    long peakBytes() {
      return Math.max(growthBytes, largestCostBytes);
    }
  }

  /**
   * Returns the planned map, or throws a refusal.
   *
   * @param plan plans the change, and avoids the given members where it has a choice
   */
  public ShardMap admit(Function<Set<String>, ShardMap> plan) {
    Set<String> full = new HashSet<>();
    while (true) {
      ShardMap after = plan.apply(Set.copyOf(full));
      Map<String, StorageException> refusals = refusals(after);
      if (refusals.isEmpty()) {
        return after;
      }
      if (!full.addAll(refusals.keySet())) {
        throw refusals.values().iterator().next();
      }
    }
  }

  /** Returns the expected use of the given members after the map's moves. */
  public List<MemberUse> uses(ShardMap after, List<String> members) {
    Map<String, Demand> demands = demands(after);
    Map<String, Integer> counts = replicaCounts(after);
    return members.stream()
        .map(member -> use(member, counts.getOrDefault(member, 0), demands))
        .toList();
  }

  private MemberUse use(String member, int replicas, Map<String, Demand> demands) {
    MemberCapacity capacity = capacities.get(member);
    if (capacity == null) {
      return new MemberUse(member, replicas, -1, -1, -1, -1);
    }
    long growthBytes = demands.getOrDefault(capacity.disk(), new Demand()).growthBytes;
    return new MemberUse(
        member,
        replicas,
        Math.max(0, capacity.usedBytes() + growthBytes),
        capacity.totalBytes(),
        MemberCapacity.heapFor(replicas),
        capacity.heapBytes());
  }

  private Map<String, StorageException> refusals(ShardMap after) {
    Map<String, Demand> demands = demands(after);
    Map<String, Integer> counts = replicaCounts(after);
    Map<String, StorageException> refusals = new TreeMap<>();
    for (String member : receivers(after)) {
      MemberCapacity capacity = capacities.get(member);
      if (capacity != null) {
        lackOfDisk(member, capacity, demands.getOrDefault(capacity.disk(), new Demand()))
            .or(() -> lackOfHeap(member, capacity, counts.getOrDefault(member, 0)))
            .ifPresent(refusal -> refusals.put(member, refusal));
      }
    }
    return refusals;
  }

  private static Optional<StorageException> lackOfDisk(
      String member, MemberCapacity capacity, Demand demand) {
    long roomBytes = capacity.roomBytes(demand.largestLogBytes);
    if (demand.peakBytes() <= roomBytes) {
      return Optional.empty();
    }
    return Optional.of(
        StorageException.refused(
            ("the disk of %s has no room for the new replicas: they need %s MB, and it can spare"
                    + " %s MB before it rejects messages")
                .formatted(member, megabytes(demand.peakBytes()), megabytes(roomBytes)),
            "Free or add disk space there, shorten the retention, or add a server with"
                + " './mq cluster member add HOST:PORT'."));
  }

  private static Optional<StorageException> lackOfHeap(
      String member, MemberCapacity capacity, int replicas) {
    long neededBytes = MemberCapacity.heapFor(replicas);
    if (neededBytes <= capacity.heapBytes()) {
      return Optional.empty();
    }
    return Optional.of(
        StorageException.refused(
            "%s has no memory for %s replicas: they need a heap of %s MB, and it has %s MB"
                .formatted(
                    member, replicas, megabytes(neededBytes), megabytes(capacity.heapBytes())),
            "Restart that server with a larger MQ_HEAP, use fewer shards, or add servers."));
  }

  /** Returns the members that get a replica which the former map did not plan for them. */
  private Set<String> receivers(ShardMap after) {
    Set<String> receivers = new HashSet<>();
    for (int shard = 0; shard < after.shards().size(); shard++) {
      for (String member : after.shard(shard).target()) {
        if (isNew(shard) || !before.shard(shard).involves(member)) {
          receivers.add(member);
        }
      }
    }
    return receivers;
  }

  private Map<String, Demand> demands(ShardMap after) {
    Map<String, Demand> demands = new HashMap<>();
    for (int shard = 0; shard < after.shards().size(); shard++) {
      ShardPlacement placement = after.shard(shard);
      for (String member : isNew(shard) ? placement.replicas() : List.<String>of()) {
        charge(demands, shard, placement, new ReplicaMove("", member));
      }
      for (ReplicaMove move : placement.moves()) {
        charge(demands, shard, placement, move);
      }
    }
    return demands;
  }

  private void charge(
      Map<String, Demand> demands, int shard, ShardPlacement placement, ReplicaMove move) {
    long logBytes = shard < shardBytes.size() ? Math.max(0, shardBytes.get(shard)) : 0;
    MemberCapacity source = capacities.get(move.from());
    if (source != null) {
      demands.computeIfAbsent(source.disk(), _ -> new Demand()).growthBytes -=
          source.cost(logBytes);
    }
    MemberCapacity target = capacities.get(move.to());
    if (target != null) {
      long cost = isRepair(placement, move) ? target.minCost(logBytes) : target.cost(logBytes);
      if (placement.running().equals(Optional.of(move))) {
        cost = Math.max(0, cost - copiedBytes.getOrDefault(shard, 0L));
      }
      Demand demand = demands.computeIfAbsent(target.disk(), _ -> new Demand());
      demand.growthBytes += cost;
      demand.largestCostBytes = Math.max(demand.largestCostBytes, cost);
      demand.largestLogBytes = Math.max(demand.largestLogBytes, logBytes);
    }
  }

  /** An estimate must not refuse the replacement of a lost replica by a server of the same size. */
  private boolean isRepair(ShardPlacement placement, ReplicaMove move) {
    return unreachable.contains(move.from())
        || placement.replicas().size() < PlacementPlanner.DEFAULT_REPLICAS;
  }

  private boolean isNew(int shard) {
    return shard >= before.shards().size();
  }

  private static Map<String, Integer> replicaCounts(ShardMap map) {
    Map<String, Integer> counts = new HashMap<>();
    map.shards().forEach(it -> it.target().forEach(name -> counts.merge(name, 1, Integer::sum)));
    return counts;
  }

  private static long megabytes(long bytes) {
    return Math.max(0, bytes) >> MEGABYTE_SHIFT;
  }
}
