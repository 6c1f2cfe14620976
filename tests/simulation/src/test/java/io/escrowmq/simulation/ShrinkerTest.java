package io.escrowmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.TopicModel;
import io.escrowmq.simulation.nodes.Engine;
import io.escrowmq.simulation.steps.Step;
import io.escrowmq.spi.protocol.TopicServices;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ShrinkerTest {

  /** A fault: deletes all messages without telling the model. */
  private record LoseMessages() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      TopicServices topics = broker.node().broker().topics();
      for (TopicModel topic : broker.model().topics()) {
        topics.delete(topic.name());
        topics.createOrUpdate(broker.operator().configOf(topic.name(), topic.settings()));
      }
      return true;
    }
  }

  @Test
  void lostMessageIsFoundAndShrunkToItsSendAndItsLoss() {
    Failure failure =
        LongStream.rangeClosed(1, 100)
            .mapToObj(ShrinkerTest::scenarioWithLoss)
            .flatMap(scenario -> ScenarioRunner.run(scenario).failure().stream())
            .filter(it -> it.check().equals("NO_LOSS: %s has disappeared"))
            .findFirst()
            .orElseThrow();

    Failure shrunk = Shrinker.shrink(failure);

    // A held or linked message needs a further step to become visible.
    assertThat(shrunk.scenario().steps()).hasSizeBetween(2, 4);
    assertThat(((BrokerScenario) shrunk.scenario()).configuration().engine())
        .isEqualTo(Engine.MEMORY);
    assertThat(shrunk.report())
        .contains("has disappeared", "a: LoseMessages[]")
        .endsWith("./mq test --simulate --brokers --seed " + failure.scenario().seed());
  }

  private static BrokerScenario scenarioWithLoss(long seed) {
    BrokerScenario generated = BrokerScenario.of(seed);
    List<BrokerScenario.BrokerStep> steps = new ArrayList<>(generated.steps().subList(0, 15));
    steps.add(10, new BrokerScenario.BrokerStep("a", new LoseMessages()));
    return new BrokerScenario(seed, generated.configuration(), steps);
  }
}
