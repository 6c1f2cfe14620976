package io.escrowmq.storage.raft.placement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Chooses the members that store each shard: first different zones, then the members with the
 * fewest replicas, then those with the fewest bytes. The number of replicas comes before their
 * bytes, because an empty shard gets as much traffic as a full one. Used for one plan.
 */
final class ReplicaBalancer {

  private final ShardMap map;
  private final List<String> candidates;
  private final Set<String> unreachable;
  private final Set<String> full;
  private final List<Long> shardBytes;
  private final List<List<String>> targets = new ArrayList<>();
  private final Map<String, NavigableSet<Integer>> memberShards = new HashMap<>();
  private final Map<String, Long> memberBytes = new HashMap<>();

  /** Starts from the replicas that the map's shards have after their moves. */
  ReplicaBalancer(
      ShardMap map,
      List<String> candidates,
      Set<String> unreachable,
      Set<String> full,
      List<Long> shardBytes) {
    this.map = map;
    this.candidates = candidates;
    this.unreachable = unreachable;
    this.full = full;
    this.shardBytes = shardBytes;
    for (ShardPlacement placement : map.shards()) {
      int shard = addShard();
      placement.target().forEach(member -> add(shard, member));
    }
  }

  List<String> target(int shard) {
    return List.copyOf(targets.get(shard));
  }

  /** Appends a shard without replicas, and returns its number. */
  int addShard() {
    targets.add(new ArrayList<>());
    return targets.size() - 1;
  }

  /** Gives a shard the number of replicas, all on candidates. There must be enough candidates. */
  void resize(int shard, int replicas) {
    List<String> target = targets.get(shard);
    target(shard).stream().filter(it -> !candidates.contains(it)).forEach(it -> remove(shard, it));
    while (target.size() > replicas) {
      remove(shard, target.stream().max(preference(shard)).orElseThrow());
    }
    fill(shard, replicas);
  }

  /** Adds replicas on candidates until the shard has at least the given number. */
  void fill(int shard, int replicas) {
    while (targets.get(shard).size() < replicas) {
      add(shard, bestNewMember(shard).orElseThrow());
    }
  }

  /** Moves replicas out of zones that have more of the shard than another zone needs to have. */
  void spreadOverZones(int shard) {
    while (true) {
      String from = targets.get(shard).stream().max(preference(shard)).orElseThrow();
      Optional<String> to =
          bestNewMember(shard).filter(it -> inZoneOf(shard, it) + 1 < inZoneOf(shard, from));
      if (to.isEmpty()) {
        return;
      }
      remove(shard, from);
      add(shard, to.get());
    }
  }

  /** Moves replicas of the shards from {@code firstShard} on, until no move evens the numbers. */
  void evenOut(int firstShard) {
    // Pairs without a movable shard are skipped until the others are done, and then tried again.
    Set<ReplicaMove> exhausted = new HashSet<>();
    while (moveOne(firstShard, exhausted)) {
      boolean moved = true;
      while (moved) {
        moved = moveOne(firstShard, exhausted);
      }
      exhausted.clear();
    }
  }

  private boolean moveOne(int firstShard, Set<ReplicaMove> exhausted) {
    List<String> byLoad =
        candidates.stream().filter(it -> !unreachable.contains(it)).sorted(load()).toList();
    for (String from : byLoad.reversed()) {
      for (String to : byLoad) {
        if (count(from) <= count(to) + 1) {
          break;
        }
        ReplicaMove pair = new ReplicaMove(from, to);
        Optional<Integer> shard =
            exhausted.contains(pair) ? Optional.empty() : shardToMove(firstShard, from, to);
        if (shard.isPresent()) {
          remove(shard.get(), from);
          add(shard.get(), to);
          return true;
        }
        exhausted.add(pair);
      }
    }
    return false;
  }

  /** Returns the shard whose move leaves the two members' bytes closest, or else copies least. */
  private Optional<Integer> shardToMove(int firstShard, String from, String to) {
    long gap = bytes(from) - bytes(to);
    return shardsOf(from).tailSet(firstShard).stream()
        .filter(shard -> !targets.get(shard).contains(to))
        .filter(shard ->
            map.zone(from).equals(map.zone(to)) || inZoneOf(shard, to) < inZoneOf(shard, from))
        .min(
            Comparator.<Integer>comparingLong(shard -> Math.abs(gap - 2 * size(shard)))
                .thenComparingLong(this::size));
  }

  private Optional<String> bestNewMember(int shard) {
    return candidates.stream()
        .filter(it -> !targets.get(shard).contains(it))
        .min(preference(shard));
  }

  /** Orders members from the best place for a replica of the shard to the worst. */
  private Comparator<String> preference(int shard) {
    return Comparator.<String>comparingLong(member -> inZoneOf(shard, member))
        .thenComparing(unreachable::contains)
        .thenComparing(full::contains)
        .thenComparing(load());
  }

  private Comparator<String> load() {
    return Comparator.comparingInt(this::count).thenComparingLong(this::bytes);
  }

  /** Counts the shard's replicas in the member's zone. */
  private long inZoneOf(int shard, String member) {
    return targets.get(shard).stream().filter(it -> map.zone(it).equals(map.zone(member))).count();
  }

  private void add(int shard, String member) {
    targets.get(shard).add(member);
    shardsOf(member).add(shard);
    memberBytes.merge(member, size(shard), Long::sum);
  }

  private void remove(int shard, String member) {
    targets.get(shard).remove(member);
    shardsOf(member).remove(shard);
    memberBytes.merge(member, -size(shard), Long::sum);
  }

  private int count(String member) {
    return shardsOf(member).size();
  }

  private NavigableSet<Integer> shardsOf(String member) {
    return memberShards.computeIfAbsent(member, _ -> new TreeSet<>());
  }

  private long bytes(String member) {
    return memberBytes.getOrDefault(member, 0L);
  }

  private long size(int shard) {
    return shard < shardBytes.size() ? Math.max(0, shardBytes.get(shard)) : 0;
  }
}
