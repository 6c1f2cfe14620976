package io.escrowmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.simulation.cluster.ClusterRun;
import io.escrowmq.simulation.cluster.ClusterStep;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs fixed seeds on clusters. {@code ./mq test --simulate --clusters} runs new ones. */
class ClusterSimulationIT {
  /** Cheap seeds that together cover all kinds of steps. */
  private static final List<Integer> SEEDS = List.of(5, 9, 10, 14, 16, 292);

  private static final int MAX_SEED = 50;

  @Test
  void fixedSeedsKeepAllPromisesAndEveryKindOfStepTakesEffect() {
    Campaign campaign =
        new Campaign(
            List.of(Campaign.Target.CLUSTERS),
            failure -> {
              throw new AssertionError(failure.report(), failure.cause());
            });

    SEEDS.forEach(campaign::run);
    // A change of the servers changes the order of their threads, so rare events may need further
    // seeds.
    LongStream.rangeClosed(1, MAX_SEED)
        .takeWhile(_ -> !campaign.uncovered().isEmpty())
        .forEach(campaign::run);

    assertThat(campaign.uncovered()).as("steps and events without any effect").isEmpty();
  }

  @Test
  void theSameSeedGivesTheSameHistory() {
    Scenario everyKind =
        new ClusterScenario(
            1,
            new ClusterRun.Configuration(3, 2, true),
            Stream.of(ClusterStep.Kind.values())
                .map(it ->
                    new ClusterStep(it, List.of(ClusterStep.Kind.values()).indexOf(it), 4, 200))
                .toList());

    ScenarioRunner.Result first = ScenarioRunner.run(everyKind);
    ScenarioRunner.Result second = ScenarioRunner.run(everyKind);

    assertThat(first.failure().map(Failure::report)).isEmpty();
    assertThat(first.history().counts())
        .containsKeys("stored", "taken-over", "added-shard", "database-up");
    assertThat(second.history().events()).containsExactlyElementsOf(first.history().events());
  }
}
