package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.PopConsumer;
import io.escrowmq.simulation.driver.Reaction;
import io.escrowmq.simulation.driver.SimulatedBroker;
import java.util.List;

/** The actions of consumers. The group's {@code GroupSpec} determines the way to consume. */
final class ConsumerSteps {
  static final int ALL = 1_000;

  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(Consume.class, 6, c -> new Consume(c.group(), limit(c))).always(),
          StepKind.of(
                  ConsumeAndReact.class,
                  8,
                  c ->
                      new ConsumeAndReact(
                          c.group(),
                          limit(c),
                          c.of(
                              List.of(
                                  Reaction.FAIL,
                                  Reaction.DEAD_LETTER,
                                  c.of(Reaction.class),
                                  c.of(Reaction.class)))))
              .always(),
          StepKind.of(AcknowledgeLate.class, 2, c -> new AcknowledgeLate(c.group())),
          StepKind.of(StopConsumer.class, 1, c -> new StopConsumer(c.group())));

  private ConsumerSteps() {}

  private static int limit(Choices choices) {
    return choices.of(List.of(1, choices.between(2, 6), ALL));
  }

  record Consume(String group, int limit) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return broker.consumer(group).consume(limit, Reaction.ACKNOWLEDGE) > 0;
    }
  }

  record ConsumeAndReact(String group, int limit, Reaction toFirst) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return broker.consumer(group).consume(limit, toFirst) > 0;
    }
  }

  record AcknowledgeLate(String group) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return broker.consumer(group) instanceof PopConsumer consumer && consumer.acknowledgeLate();
    }
  }

  record StopConsumer(String group) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.stopConsumer(broker.model().group(group).spec());
      return true;
    }
  }
}
