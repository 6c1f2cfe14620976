package io.escrowmq.node.placement;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.escrowmq.node.placement.PlacementProblem.Kind;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.spi.storage.placement.PlacementReport.Database;
import io.escrowmq.spi.storage.placement.PlacementReport.Member;
import io.escrowmq.spi.storage.placement.PlacementReport.MoveProgress;
import io.escrowmq.spi.storage.placement.PlacementReport.Shard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the problems of a placement. Each shard is judged as it will be after its moves, so a
 * repair that is under way is no problem.
 *
 * @param replicas the state of the replicas, which tells how long a member has been silent
 */
public record PlacementCheck(PlacementReport report, List<ShardReplicas> replicas) {

  /** Longer than a restart of a server or a reboot of its machine. */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(10);

  private static final String WAITING_FOR_HOME =
      ". Sagas, devices and changes of the catalog wait for it too";

  /** The smallest number of replicas that survives the loss of a server. */
  private static final int MIN_REPLICAS = 3;

  /** Returns the problems. The failure of a cluster's only database is the server's health. */
  public List<PlacementProblem> problems() {
    if (!report.placesReplicas()) {
      return report.databases().stream()
          .filter(it -> report.mapped() && !it.problem().isEmpty())
          .map(this::unavailable)
          .toList();
    }
    return Stream.of(silentMembers(), tooFewReplicas(), zoneMajorities(), stalledMoves())
        .flatMap(List::stream)
        .toList();
  }

  private PlacementProblem unavailable(Database database) {
    List<Integer> shards = report.shardsOf(database.name());
    return new PlacementProblem(
        Kind.DATABASE_UNAVAILABLE,
        database.name(),
        shards,
        "database %s, which stores %s, is unavailable: %s%s"
            .formatted(
                database.name(),
                shards.isEmpty() ? "no shard" : names(shards),
                database.problem().replaceFirst("\\.$", ""),
                shards.contains(0) ? WAITING_FOR_HOME : ""),
        database.remedy());
  }

  private List<PlacementProblem> silentMembers() {
    List<PlacementProblem> problems = new ArrayList<>();
    for (Member member : report.members()) {
      String name = member.member();
      List<Integer> shards =
          report.shards().stream()
              .filter(it -> it.replicas().contains(name) && target(it).contains(name))
              .map(Shard::shard)
              .toList();
      if (!shards.isEmpty() && isLongSilent(name)) {
        problems.add(
            new PlacementProblem(
                Kind.REPLICAS_MISSING,
                name,
                shards,
                "a replica of %s is missing: member %s has been silent for over %s minutes"
                    .formatted(names(shards), name, MAX_SILENCE.toMinutes()),
                "Start its server. If the server is lost, run './mq cluster member delete "
                    + name
                    + "', and add another member."));
      }
    }
    return problems;
  }

  /** A replica that a move is filling has been behind since the move began, and does not count. */
  private boolean isLongSilent(String member) {
    return RequiredReplicas.of(replicas, Optional.of(report)).stream()
        .flatMap(shard -> shard.replicas().stream())
        .filter(it -> it.member().equals(member) && !it.connected())
        .anyMatch(it -> it.behindMs() > MAX_SILENCE.toMillis());
  }

  private List<PlacementProblem> tooFewReplicas() {
    int wanted =
        staying().size() < report.wantedReplicas() ? MIN_REPLICAS : report.wantedReplicas();
    List<Integer> shards =
        report.shards().stream()
            .filter(it -> target(it).size() < wanted)
            .map(Shard::shard)
            .toList();
    if (shards.isEmpty() || staying().size() < MIN_REPLICAS) {
      return List.of();
    }
    return List.of(
        new PlacementProblem(
            Kind.REPLICAS_MISSING,
            "",
            shards,
            "fewer than %s members store %s, although the cluster has %s"
                .formatted(wanted, names(shards), staying().size()),
            "Start the members, and free disk space. './mq cluster rebalance' names the obstacle."));
  }

  /** Reports nothing while some members have no zone, as during the restarts that set the zones. */
  private List<PlacementProblem> zoneMajorities() {
    if (staying().stream().anyMatch(it -> it.zone().isEmpty())) {
      return List.of();
    }
    Map<String, String> zones = new HashMap<>();
    report.members().forEach(it -> zones.put(it.member(), it.zone()));
    Collection<Long> zoneSizes =
        staying().stream().collect(groupingBy(Member::zone, counting())).values();
    Map<String, List<Integer>> shardsByZone = new TreeMap<>();
    for (Shard shard : report.shards()) {
      List<String> target = target(shard);
      long allowed = Math.max(target.size() / 2, smallestShare(target.size(), zoneSizes));
      target.stream()
          .collect(groupingBy(member -> zones.getOrDefault(member, ""), counting()))
          .forEach((zone, count) -> {
            if (count > allowed) {
              shardsByZone.computeIfAbsent(zone, _ -> new ArrayList<>()).add(shard.shard());
            }
          });
    }
    return shardsByZone.entrySet().stream()
        .map(it ->
            new PlacementProblem(
                Kind.ZONE_MAJORITY,
                it.getKey(),
                it.getValue(),
                "zone %s has the majority of the replicas of %s"
                    .formatted(it.getKey(), names(it.getValue())),
                "Run './mq cluster rebalance', which spreads the replicas over the zones."))
        .toList();
  }

  /** Returns the number of replicas in the fullest zone if the replicas are spread evenly. */
  private static int smallestShare(int replicas, Collection<Long> zoneSizes) {
    for (int share = 1; share < replicas; share++) {
      long limit = share;
      if (zoneSizes.stream().mapToLong(size -> Math.min(size, limit)).sum() >= replicas) {
        return share;
      }
    }
    return replicas;
  }

  private List<PlacementProblem> stalledMoves() {
    return report.shards().stream()
        .flatMap(shard ->
            shard.moves().stream()
                .filter(MoveProgress::isStalled)
                .limit(1)
                .map(move -> stalled(shard.shard(), move)))
        .toList();
  }

  private static PlacementProblem stalled(int shard, MoveProgress move) {
    String cancellation =
        move.phase() == PlacementReport.Phase.SWITCHING
            ? " The move can no longer be cancelled."
            : " To give up, run './mq cluster shard cancel " + shard + "'.";
    return new PlacementProblem(
        Kind.MOVE_STALLED,
        move.to().isEmpty() ? move.from() : move.to(),
        List.of(shard),
        "the move of shard %s %s has made no progress for %s minutes"
            .formatted(
                shard,
                move.to().isEmpty() ? "from " + move.from() : "to " + move.to(),
                Duration.ofMillis(move.idleMs()).toMinutes()),
        "Check that the member runs and has disk space, and read its log." + cancellation);
  }

  private List<Member> staying() {
    return report.members().stream().filter(it -> !it.leaving()).toList();
  }

  /** Returns the replicas of a shard after its moves. */
  private static List<String> target(Shard shard) {
    List<String> target = new ArrayList<>(shard.replicas());
    for (MoveProgress move : shard.moves()) {
      target.remove(move.from());
      if (!move.to().isEmpty()) {
        target.add(move.to());
      }
    }
    return target;
  }

  private static String names(List<Integer> shards) {
    return shards.stream()
        .map(String::valueOf)
        .collect(joining(", ", shards.size() == 1 ? "shard " : "shards ", ""));
  }
}
