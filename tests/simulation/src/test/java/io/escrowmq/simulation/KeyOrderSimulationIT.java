package io.escrowmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Runs fixed seeds on the order of keys. {@code ./mq test --simulate --keys} runs new ones. */
class KeyOrderSimulationIT {
  private static final int MIN_SEEDS = 12;
  private static final int MAX_SEED = 100;

  /** A late delivery arrives after another reader has taken over its key. */
  private static final long LATE_DELIVERY_SEED = 824_970_109;

  /** A reader renews a running call whose redelivery, with its successors, was lost. */
  private static final long LOST_REDELIVERY_SEED = 853_598_680;

  @Test
  void fixedSeedsKeepAllPromisesAndEveryKindOfStepTakesEffect() {
    Campaign campaign =
        new Campaign(
            List.of(Campaign.Target.KEYS),
            failure -> {
              throw new AssertionError(failure.report(), failure.cause());
            });

    campaign.run(LATE_DELIVERY_SEED);
    campaign.run(LOST_REDELIVERY_SEED);
    LongStream.rangeClosed(1, MAX_SEED)
        .takeWhile(seed -> seed <= MIN_SEEDS || !campaign.uncovered().isEmpty())
        .forEach(campaign::run);

    assertThat(campaign.uncovered()).as("steps and events without any effect").isEmpty();
  }

  @Test
  void theSameSeedGivesTheSameHistory() {
    ScenarioRunner.Result first = ScenarioRunner.run(KeyOrderScenario.of(1));
    ScenarioRunner.Result second = ScenarioRunner.run(KeyOrderScenario.of(1));

    assertThat(first.history().counts()).containsKey("called");
    assertThat(second.history().events()).containsExactlyElementsOf(first.history().events());
  }
}
