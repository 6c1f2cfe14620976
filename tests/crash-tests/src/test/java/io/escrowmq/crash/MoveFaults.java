package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.awaitility.core.ConditionFactory;
import tools.jackson.databind.JsonNode;

/** Moves replicas within their zones, and injects a fault into each move. */
final class MoveFaults {

  /** A kill can come too late for a short step, and is then repeated in another move. */
  private static final int MAX_ATTEMPTS = 4;

  private final Machines machines;
  private final ZonedCluster cluster;
  private final Random random;

  /** The steps of a move, each with the log lines at which it begins and ends. */
  enum Step {
    COMMITTED("copying", "copied"),
    /** The target has a part of the data. */
    COPYING("fetching from", "copied"),
    CHANGING_VOTERS("changing the voters", "finished"),
    VOTERS_CHANGED("voters changed", "finished"),
    /** Ends when the source has deleted its files. */
    FINISHED("finished", "");

    private final String begin;
    private final String end;

    Step(String begin, String end) {
      this.begin = begin;
      this.end = end;
    }
  }

  enum Victim {
    /** The source, which leads the shard when the move starts. */
    SOURCE,
    TARGET,
    /** The leader of shard 0, which coordinates all moves. Another replica of that shard moves. */
    LEADER
  }

  record Kill(Step step, Victim victim) {}

  private record Move(int shard, int from, int leader) {
    int to() {
      return ZonedCluster.neighbourOf(from);
    }

    String line(String text) {
      return ZonedCluster.moveName(shard, from, to()) + text;
    }
  }

  MoveFaults(Machines machines, ZonedCluster cluster, Random random) {
    this.machines = machines;
    this.cluster = cluster;
    this.random = random;
  }

  /** Returns every combination of step and victim, in random order. */
  static List<Kill> allKills(Random random) {
    List<Kill> all = new ArrayList<>();
    for (Step step : Step.values()) {
      for (Victim victim : Victim.values()) {
        all.add(new Kill(step, victim));
      }
    }
    Collections.shuffle(all, random);
    return all;
  }

  /** Makes moves until the kill has hit its step. Every move must finish by itself. */
  void inject(Kill kill) throws Exception {
    boolean hit = false;
    for (int attempt = 0; attempt < MAX_ATTEMPTS && !hit; attempt++) {
      hit = moveAndKill(kill);
    }
    assertThat(hit).as("%s hit its step in %d attempts", kill, MAX_ATTEMPTS).isTrue();
  }

  private boolean moveAndKill(Kill kill) throws Exception {
    Move move = choose(kill.victim());
    int victim =
        switch (kill.victim()) {
          case SOURCE -> move.from();
          case TARGET -> move.to();
          case LEADER -> move.leader();
        };
    boolean hit;
    try (ServerLogTail logs = cluster.tailLogs()) {
      startAndAwait(move, kill.step(), logs);
      // Removing a process can take longer than a short step, so the step is read at the signal.
      cluster.servers().signalKill(victim);
      hit =
          (kill.step() == Step.FINISHED
                  ? cluster.hasFiles(move.from(), move.shard())
                  : !logs.contains(move.line(kill.step().end)))
              && (kill.victim() != Victim.LEADER || !logs.contains("acquired shard 0 "));
    }
    cluster.servers().kill(victim);
    System.out.printf("%s of %s%s%n", kill, move, hit ? "" : " came too late");
    cluster.awaitServedWithout(List.of(victim), cluster.running().getFirst());
    cluster.servers().start(victim);
    awaitFinished(move);
    return hit;
  }

  /**
   * Cuts off the zone of a move's source and target during the copy. The other zones must serve all
   * shards meanwhile, which {@code progress} confirms.
   */
  void cutOffZone(Runnable progress) throws Exception {
    Move move = choose(Victim.SOURCE);
    try (ServerLogTail logs = cluster.tailLogs()) {
      startAndAwait(move, Step.COPYING, logs);
      machines.cutOff(MachineServers.machineOf(move.from()));
      System.out.printf("the zone of %s is cut off%n", move);
      cluster.awaitServedWithout(
          List.of(move.from(), move.to()), (move.from() + 1) % Machines.COUNT);
      progress.run();
      assertThat(logs.contains(move.line("finished"))).as("the move was still running").isFalse();
    }
    machines.heal();
    awaitFinished(move);
  }

  /** Chooses among the first three shards, which have enough data for a long copy. */
  private Move choose(Victim victim) {
    int number = victim == Victim.LEADER ? 0 : random.nextInt(Machines.COUNT);
    JsonNode shard = cluster.awaitSettled().required("shards").required(number);
    int leader = ZonedCluster.serverOf(shard);
    List<Integer> sources =
        ZonedCluster.replicasOf(shard).stream()
            .filter(it -> victim == Victim.TARGET || (it == leader) == (victim == Victim.SOURCE))
            .toList();
    return new Move(number, sources.get(random.nextInt(sources.size())), leader);
  }

  private void startAndAwait(Move move, Step step, ServerLogTail logs) {
    cluster.startMove(move.shard(), move.from(), move.to());
    promptly(move.line(step.begin)).until(() -> logs.contains(move.line(step.begin)));
    if (step == Step.COPYING) {
      promptly("the first bytes of " + move)
          .pollInterval(Duration.ofMillis(100))
          .until(() -> copiedBytes(move) > 0 || logs.contains(move.line(step.end)));
    }
  }

  private long copiedBytes(Move move) {
    JsonNode shard = cluster.placement(move.to()).path("shards").path(move.shard());
    return shard.path("moves").path(0).path("copiedBytes").asLong(0);
  }

  private static ConditionFactory promptly(String condition) {
    return ZonedCluster.await(condition).pollInSameThread().pollInterval(Duration.ofMillis(5));
  }

  private void awaitFinished(Move move) {
    JsonNode placement = cluster.awaitSettled();
    assertThat(ZonedCluster.replicasOf(placement.required("shards").required(move.shard())))
        .as("the replicas after %s", move)
        .contains(move.to())
        .doesNotContain(move.from());
    cluster.assertStoredAsPlaced(placement);
  }
}
