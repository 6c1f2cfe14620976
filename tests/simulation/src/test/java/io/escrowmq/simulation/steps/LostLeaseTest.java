package io.escrowmq.simulation.steps;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.simulation.driver.Configuration;
import io.escrowmq.simulation.driver.Deployment;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.driver.Reaction;
import io.escrowmq.simulation.model.CleanupRules;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.TopicSettings;
import io.escrowmq.simulation.nodes.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A power cut undoes a redelivery, so the message has its earlier, expired lease again. */
final class LostLeaseTest {
  private static final Draft DRAFT = new Draft("orders", "a", "X", Draft.Body.SMALL);
  private static final Configuration CONFIGURATION =
      new Configuration(
          Engine.MEMORY,
          1,
          1,
          false,
          false,
          new TreeMap<>(Map.of("orders", TopicSettings.of(1, new CleanupRules(false, 0, false)))),
          List.of(
              new GroupSpec("g", "orders", GroupSpec.Mode.POP, GroupSpec.Filter.UNFILTERED, false)),
          List.of(),
          List.of());

  private final History history = new History();
  @TempDir private Path directory;

  @Test
  void aLoweredLimitMakesADeadLetterBeforeTheLostLeaseEnds() throws IOException {
    runAfterLostLease(new GroupSteps.ChangeRetries("g", 0), new ConsumerSteps.Consume("g", 1));

    assertThat(history.counts()).containsKeys("unsynced", "dead-lettered");
  }

  @Test
  void theEarlierDeliveryCanBeAcknowledged() throws IOException {
    runAfterLostLease(new ConsumerSteps.AcknowledgeLate("g"));

    assertThat(history.counts()).containsKey("unsynced").doesNotContainKey("dead-lettered");
    assertThat(history.events()).filteredOn(it -> it.contains("delivered a g #0")).hasSize(2);
  }

  private void runAfterLostLease(Step... steps) throws IOException {
    try (Deployment deployment = new Deployment(CONFIGURATION, history)) {
      deployment.start(directory, 1);
      apply(
          deployment,
          new SendSteps.Send(List.of(DRAFT)),
          new ConsumerSteps.ConsumeAndReact("g", 1, Reaction.IGNORE),
          new StorageSteps.Wait(Duration.ofMinutes(2)),
          new StorageSteps.PowerCutDuringSend(DRAFT, false));
      apply(deployment, steps);
      Recovery.run(deployment);
    }
  }

  private static void apply(Deployment deployment, Step... steps) {
    for (Step step : steps) {
      assertThat(step.apply(deployment.broker("a"))).as("%s takes effect", step).isTrue();
      deployment.advance(Duration.ofMillis(10));
      deployment.inspect();
    }
  }
}
