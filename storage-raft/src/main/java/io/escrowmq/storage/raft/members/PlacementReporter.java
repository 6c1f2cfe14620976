package io.escrowmq.storage.raft.members;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.spi.storage.placement.PlacementReport.MoveProgress;
import io.escrowmq.spi.storage.placement.PlacementReport.Phase;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.members.MemberState.ShardStatus;
import io.escrowmq.storage.raft.placement.CapacityAdmission;
import io.escrowmq.storage.raft.placement.MemberCapacity;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Combines the shard map with the zones and sizes in the members' heartbeats. Thread-safe. */
public final class PlacementReporter {

  private final TimeSource clock;

  /** The running move of each shard. */
  private final Map<Integer, MoveProgressTracker> trackers = new HashMap<>();

  /** The version of the list in the last report, and when it was first reported. */
  private long seenVersion = -1;

  private long seenNanos;

  public PlacementReporter(TimeSource clock) {
    this.clock = clock;
  }

  /**
   * Returns the list's map. A reachable member has the zone that it reports, which may have changed
   * since the map was committed.
   */
  public static ShardMap effectiveMap(VersionedList list, List<MemberState> states) {
    List<String> members = list.addresses();
    ShardMap map = list.map(states.getFirst().shards().size());
    Map<String, String> zones = new HashMap<>(map.zones());
    states.forEach(state -> zones.put(state.member(), state.zone()));
    zones.keySet().retainAll(members);
    zones.values().removeIf(String::isEmpty);
    return map.withZones(zones);
  }

  /** Returns the size of each shard's largest reachable replica, or -1 if none is reachable. */
  public static List<Long> shardBytes(ShardMap map, List<MemberState> states) {
    return IntStream.range(0, map.shards().size())
        .mapToObj(shard ->
            map.shard(shard).replicas().stream()
                .flatMap(member -> status(states, member, shard).stream())
                .mapToLong(ShardStatus::sizeBytes)
                .max()
                .orElse(-1))
        .toList();
  }

  /** Returns the admission of changes to the map, with the capacities that the members report. */
  public static CapacityAdmission admission(
      ShardMap map, List<MemberState> states, Set<String> unreachable) {
    Map<String, MemberCapacity> capacities = new HashMap<>();
    states.forEach(state -> state.capacity().ifPresent(it -> capacities.put(state.member(), it)));
    capacities.keySet().removeAll(unreachable);
    Map<Integer, Long> copiedBytes = new HashMap<>();
    for (int shard = 0; shard < map.shards().size(); shard++) {
      int number = shard;
      map.shard(shard)
          .running()
          .flatMap(move -> status(states, move.to(), number))
          .ifPresent(target -> copiedBytes.put(number, target.sizeBytes()));
    }
    return new CapacityAdmission(
        map, capacities, shardBytes(map, states), copiedBytes, unreachable);
  }

  /**
   * Returns the report.
   *
   * @param states the last heartbeat of each reachable member, this member's own first
   */
  public synchronized PlacementReport report(VersionedList list, List<MemberState> states) {
    ShardMap map = effectiveMap(list, states);
    List<Long> bytes = shardBytes(map, states);
    if (list.version() != seenVersion) {
      seenVersion = list.version();
      seenNanos = clock.nanos();
    }
    boolean anyRuns = map.shards().stream().anyMatch(it -> it.running().isPresent());
    return new PlacementReport(
        list.recordedMap().isPresent(),
        list.version(),
        list.addresses().stream().map(member -> member(map, member, states)).toList(),
        IntStream.range(0, bytes.size())
            .mapToObj(shard ->
                new PlacementReport.Shard(
                    shard,
                    map.shard(shard).replicas(),
                    bytes.get(shard),
                    moves(shard, map.shard(shard), states, anyRuns)))
            .toList(),
        List.of(),
        list.members().size() == 1 && list.generation(0) == 0 ? 1 : map.wantedReplicas());
  }

  private static PlacementReport.Member member(
      ShardMap map, String member, List<MemberState> states) {
    Optional<MemberState> state = state(states, member);
    return new PlacementReport.Member(
        member,
        state.map(it -> it.server().name()).orElse(""),
        map.zone(member),
        state.isPresent(),
        map.leaving().contains(member),
        state.map(it -> it.shards().stream().mapToLong(ShardStatus::sizeBytes).sum()).orElse(-1L));
  }

  private List<MoveProgress> moves(
      int shard, ShardPlacement placement, List<MemberState> states, boolean anyRuns) {
    List<MoveProgress> moves = new ArrayList<>();
    for (ReplicaMove move : placement.moves()) {
      moves.add(new MoveProgress(move.from(), move.to(), Phase.WAITING, 0, 0));
    }
    Optional<ReplicaMove> running = placement.running();
    if (running.isPresent()) {
      moves.set(0, progress(shard, placement, running.get(), states));
      return moves;
    }
    trackers.remove(shard);
    if (!anyRuns && !moves.isEmpty()) {
      // No other move is in the way, so this one cannot start, as when its target is down.
      ReplicaMove first = placement.moves().getFirst();
      long idleMs = Duration.ofNanos(clock.nanos() - seenNanos).toMillis();
      moves.set(0, new MoveProgress(first.from(), first.to(), Phase.WAITING, 0, idleMs));
    }
    return moves;
  }

  private MoveProgress progress(
      int shard, ShardPlacement placement, ReplicaMove move, List<MemberState> states) {
    long now = clock.nanos();
    MoveProgressTracker tracker =
        trackers.compute(
            shard,
            (_, last) ->
                last != null && last.move().equals(move)
                    ? last
                    : new MoveProgressTracker(move, now));
    Optional<ShardStatus> target = status(states, move.to(), shard);
    Optional<ShardStatus> replica =
        placement.replicas().stream()
            .flatMap(member -> status(states, member, shard).stream())
            .max(Comparator.comparingLong(ShardStatus::end))
            .filter(it -> it.end() > 0);
    boolean copying = placement.stage() == ShardPlacement.Stage.COPYING;
    if (!copying) {
      tracker.onSwitching(now);
    } else if (replica.isPresent() && target.isPresent()) {
      tracker.onCopying(replica.get(), target.get(), now);
    }
    return new MoveProgress(
        move.from(),
        move.to(),
        copying ? Phase.COPYING : Phase.SWITCHING,
        target.map(ShardStatus::sizeBytes).orElse(0L),
        tracker.idleMs(now));
  }

  private static Optional<MemberState> state(List<MemberState> states, String member) {
    return states.stream().filter(state -> state.member().equals(member)).findFirst();
  }

  private static Optional<ShardStatus> status(List<MemberState> states, String member, int shard) {
    return state(states, member).stream()
        .flatMap(state -> state.shards().stream())
        .filter(status -> status.shard() == shard)
        .findFirst();
  }
}
