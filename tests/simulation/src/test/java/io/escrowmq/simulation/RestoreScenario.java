package io.escrowmq.simulation;

import io.escrowmq.simulation.cluster.ClusterRun;
import io.escrowmq.simulation.cluster.Outages;
import io.escrowmq.simulation.cluster.RestoreConfiguration;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Listening;
import io.escrowmq.simulation.cluster.RestoreRun;
import io.escrowmq.simulation.cluster.RestoreStep;
import io.escrowmq.simulation.cluster.RestoreStep.Kind;
import io.escrowmq.simulation.driver.History;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/** A scenario in which the stores of a chain of services go back in time or are copied. */
record RestoreScenario(long seed, RestoreConfiguration configuration, List<RestoreStep> steps)
    implements Scenario {
  private static final int MIN_STEPS = 10;
  private static final int MAX_STEPS = 35;

  /** Most seeds use the default of Spring listeners. */
  private static final List<Listening> LISTENINGS =
      Stream.concat(
              Stream.of(Listening.values()), Collections.nCopies(4, Listening.KEYED_PULL).stream())
          .toList();

  static RestoreScenario of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    var configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(random.nextInt(1, 4), random.nextInt(1, 4), seed % 2 == 1),
            random.nextInt(1, 3),
            anyOf(LISTENINGS, random),
            random.nextInt(8) == 0,
            random.nextInt(3) == 0,
            Set.of());
    List<Kind> weighted = new ArrayList<>(Collections.nCopies(8, Kind.TRANSFER));
    weighted.addAll(Collections.nCopies(2, Kind.BACK_UP));
    if (random.nextInt(3) > 0) {
      Kind.disturbances().stream().filter(_ -> random.nextBoolean()).forEach(weighted::add);
    }
    if (configuration.cluster().composed()) {
      return new RestoreScenario(seed, configuration, withTwoDatabases(weighted, random));
    }
    return new RestoreScenario(
        seed,
        configuration,
        random.nextBoolean() ? withOutages(weighted, random) : withSingleFaults(weighted, random));
  }

  /** Adds the second database during transfers, and then stops and restores either one. */
  private static List<RestoreStep> withTwoDatabases(List<Kind> others, SplittableRandom random) {
    List<RestoreStep> steps =
        new ArrayList<>(stepsOf(others, random.nextInt(MIN_STEPS / 2), random));
    steps.add(RestoreStep.of(Kind.ADD_DATABASE_SHARD, random));
    List<Kind> weighted = new ArrayList<>(others);
    weighted.addAll(List.of(Kind.RESTORE_DATABASE, Kind.RESTORE_DATABASE, Kind.REVOKE_USER));
    Stream.of(
            Kind.ADD_DATABASE_SHARD, Kind.STOP_DATABASE, Kind.RESTORE_SENDER, Kind.RESTORE_RECEIVER)
        .filter(_ -> random.nextInt(4) == 0)
        .forEach(weighted::add);
    steps.addAll(stepsOf(weighted, random.nextInt(MIN_STEPS, MAX_STEPS), random));
    return steps;
  }

  /** Restores the same subset of the stores once or twice. */
  private static List<RestoreStep> withOutages(List<Kind> weighted, SplittableRandom random) {
    List<Kind> stores = Outages.anyStores(random);
    List<RestoreStep> steps = new ArrayList<>();
    for (int outages = random.nextInt(1, 3); outages > 0; outages--) {
      steps.addAll(stepsOf(weighted, random.nextInt(MIN_STEPS / 2, MAX_STEPS / 2), random));
      steps.addAll(Outages.of(stores, random));
    }
    steps.addAll(stepsOf(weighted, random.nextInt(MIN_STEPS), random));
    if (stores.contains(Kind.RESTORE_SENDER) || stores.contains(Kind.RESTORE_MIDDLE)) {
      steps.add(Outages.anyDecision(random));
    }
    return steps;
  }

  /** Half of these scenarios affect only one store, for which the reports must be exact. */
  private static List<RestoreStep> withSingleFaults(List<Kind> others, SplittableRandom random) {
    List<Kind> weighted = new ArrayList<>(others);
    if (random.nextBoolean()) {
      weighted.addAll(Collections.nCopies(2, anyOf(Kind.restoresAndCopies(), random)));
    } else {
      Stream.generate(() -> anyOf(Kind.restoresAndCopies(), random))
          .limit(4)
          .forEach(weighted::add);
    }
    return stepsOf(weighted, random.nextInt(MIN_STEPS, MAX_STEPS), random);
  }

  private static List<RestoreStep> stepsOf(List<Kind> kinds, int count, SplittableRandom random) {
    return Stream.generate(() -> RestoreStep.of(anyOf(kinds, random), random))
        .limit(count)
        .toList();
  }

  private static <T> T anyOf(List<T> values, SplittableRandom random) {
    return values.get(random.nextInt(values.size()));
  }

  @Override
  public String options() {
    return "--restores --seed " + seed;
  }

  @Override
  public void run(History history, IntConsumer onProgress) throws SQLException {
    try (RestoreRun run = new RestoreRun(seed, configuration, history)) {
      run.run(steps, onProgress);
    }
  }

  @Override
  public Scenario without(int from, int count) {
    return new RestoreScenario(seed, configuration, Scenario.without(steps, from, count));
  }

  @Override
  public Stream<Scenario> simplifications() {
    return configuration.simplifications().map(it -> new RestoreScenario(seed, it, steps));
  }
}
