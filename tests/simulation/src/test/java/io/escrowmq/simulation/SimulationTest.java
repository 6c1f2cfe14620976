package io.escrowmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.simulation.driver.Configuration;
import io.escrowmq.simulation.nodes.Engine;
import io.escrowmq.simulation.steps.StepKind;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs a fixed set of seeds. {@code ./mq test --simulate} runs new ones. */
class SimulationTest {
  /** Cheap seeds that together cover all kinds of steps. */
  private static final List<Integer> SEEDS =
      List.of(
          15, 22, 39, 98, 170, 186, 203, 269, 422, 521, 787, 899, 903, 939, 1089, 1219, 1254, 1297,
          1306);

  private static final int STEPS_ON_DISK = 30;
  private static final int MAX_SEED = 2_000;

  @Test
  void fixedSeedsKeepAllPromisesAndEveryKindOfStepTakesEffect() {
    Campaign campaign =
        new Campaign(
            List.of(Campaign.Target.BROKERS),
            failure -> {
              throw new AssertionError(failure.report(), failure.cause());
            });

    SEEDS.forEach(campaign::run);
    // A new kind of step changes all scenarios, so the rarest steps may need further seeds.
    LongStream.rangeClosed(1, MAX_SEED)
        .takeWhile(_ -> !campaign.uncovered().isEmpty())
        .filter(seed -> isLikelyToCover(BrokerScenario.of(seed), campaign.uncovered()))
        .forEach(campaign::run);

    assertThat(campaign.uncovered()).as("steps and events without any effect").isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void theSameSeedGivesTheSameHistory(Engine engine) {
    long seed =
        LongStream.iterate(1, it -> it + 1)
            .filter(it -> {
              Configuration configuration = BrokerScenario.of(it).configuration();
              return configuration.engine() == engine
                  && configuration.archive()
                  && configuration.linked() == (engine == Engine.MEMORY);
            })
            .findFirst()
            .orElseThrow();

    int steps = engine == Engine.MEMORY ? Integer.MAX_VALUE : STEPS_ON_DISK;
    ScenarioRunner.Result first = ScenarioRunner.run(BrokerScenario.of(seed).limitedTo(steps));
    ScenarioRunner.Result second = ScenarioRunner.run(BrokerScenario.of(seed).limitedTo(steps));

    assertThat(first.failure().map(Failure::report)).isEmpty();
    assertThat(first.history().counts()).containsKey("stored");
    assertThat(second.history().events()).containsExactlyElementsOf(first.history().events());
  }

  private static boolean isLikelyToCover(BrokerScenario scenario, List<String> uncovered) {
    boolean onlyEventsLeft =
        StepKind.all().stream().map(StepKind::name).noneMatch(uncovered::contains);
    long attempts =
        scenario.steps().stream()
            .filter(it -> uncovered.contains(it.step().getClass().getSimpleName()))
            .count();
    return scenario.configuration().engine() == Engine.MEMORY && (onlyEventsLeft || attempts >= 4);
  }
}
