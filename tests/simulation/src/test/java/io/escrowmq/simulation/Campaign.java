package io.escrowmq.simulation;

import io.escrowmq.simulation.steps.StepKind;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs many seeds. Continues after a failure, and shrinks the first failure of each check. */
final class Campaign {
  /** The events besides steps without which the checks would be vacuous. */
  private static final List<String> REQUIRED_EVENTS =
      List.of(
          "stored",
          "delivered",
          "retried",
          "dead-lettered",
          "compacted",
          "expired",
          "unreachable",
          "unsynced",
          "refused",
          "guarded",
          "compared",
          "throttled");

  private final Consumer<Failure> onNewFailure;
  private final SortedMap<String, List<Long>> failedSeeds = new TreeMap<>();
  private final SortedMap<String, Integer> events = new TreeMap<>();
  private int seeds;

  Campaign(Consumer<Failure> onNewFailure) {
    this.onNewFailure = onNewFailure;
  }

  void run(long seed) {
    ScenarioRunner.Result result = ScenarioRunner.run(Scenario.of(seed));
    seeds++;
    result.history().counts().forEach((kind, count) -> events.merge(kind, count, Integer::sum));
    result
        .failure()
        .ifPresent(failure -> {
          List<Long> sameCheck =
              failedSeeds.computeIfAbsent(failure.check(), _ -> new ArrayList<>());
          sameCheck.add(seed);
          if (sameCheck.size() == 1) {
            onNewFailure.accept(Shrinker.shrink(failure));
          }
        });
  }

  /** Returns the failed seeds by check. */
  SortedMap<String, List<Long>> failedSeeds() {
    return failedSeeds;
  }

  /** Returns the kinds of steps that never took effect, and the events that never happened. */
  List<String> uncovered() {
    return Stream.concat(StepKind.all().stream().map(StepKind::name), REQUIRED_EVENTS.stream())
        .filter(it -> !events.containsKey(it))
        .toList();
  }

  String progress() {
    return "%d seeds, %d steps, %d deliveries, %d failed seeds"
        .formatted(
            seeds,
            events.getOrDefault("step", 0),
            events.getOrDefault("delivered", 0),
            failedSeeds.values().stream().mapToInt(List::size).sum());
  }
}
