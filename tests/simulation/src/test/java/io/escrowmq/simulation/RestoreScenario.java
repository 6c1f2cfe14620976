package io.escrowmq.simulation;

import io.escrowmq.simulation.cluster.ClusterRun;
import io.escrowmq.simulation.cluster.RestoreConfiguration;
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

  /** Half of the seeds affect only one store, for which the reports must be exact. */
  static RestoreScenario of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    var configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(random.nextInt(1, 4), random.nextInt(1, 4)),
            random.nextInt(1, 3),
            anyOf(List.of(RestoreConfiguration.Listening.values()), random),
            random.nextInt(8) == 0,
            Set.of());
    List<Kind> weighted = new ArrayList<>(Collections.nCopies(8, Kind.TRANSFER));
    weighted.addAll(Collections.nCopies(2, Kind.BACK_UP));
    if (random.nextBoolean()) {
      weighted.addAll(Collections.nCopies(2, anyOf(Kind.restoresAndCopies(), random)));
    } else {
      Stream.generate(() -> anyOf(Kind.restoresAndCopies(), random))
          .limit(4)
          .forEach(weighted::add);
    }
    if (random.nextInt(3) > 0) {
      Kind.disturbances().stream().filter(_ -> random.nextBoolean()).forEach(weighted::add);
    }
    return new RestoreScenario(
        seed,
        configuration,
        Stream.generate(() -> RestoreStep.of(anyOf(weighted, random), random))
            .limit(random.nextInt(MIN_STEPS, MAX_STEPS))
            .toList());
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
