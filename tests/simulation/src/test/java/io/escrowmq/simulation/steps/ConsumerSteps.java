package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.PopConsumer;
import io.escrowmq.simulation.driver.Reaction;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.GroupModel;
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
          StepKind.of(
              ConsumeInBothModes.class, 2, c -> new ConsumeInBothModes(c.group(), c.between(1, 3))),
          StepKind.of(CrashTwice.class, 1, c -> new CrashTwice(c.group())),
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

  /** A POP and a pulling consumer alternate, and neither may repeat a message of the other. */
  record ConsumeInBothModes(String group, int limit) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupModel model = broker.model().group(group);
      if (!model.isTracked()
          || !model.hasOnlyNewMessages(broker.nowMs())
          || !broker.model().restrictions().isEmpty()
          || !broker.node().isBucketReachable()) {
        return false;
      }
      broker.consumer(group).consume(1, Reaction.ACKNOWLEDGE);
      int received = broker.consumeInOtherMode(model, limit);
      broker.consumer(group).consume(limit, Reaction.ACKNOWLEDGE);
      // Later resends must not wait for the consumer that has left.
      broker.deployment().advance(Recovery.QUIET_PERIOD);
      return received > 0;
    }
  }

  /** A POP consumer lets a lease expire twice, after which the message must come alone. */
  record CrashTwice(String group) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      for (int crashes = 0; crashes < 2; crashes++) {
        if (!(broker.consumer(group) instanceof PopConsumer consumer)
            || consumer.consume(1, Reaction.IGNORE) == 0) {
          return false;
        }
        broker.deployment().advance(Recovery.QUIET_PERIOD);
        broker.deployment().inspect();
      }
      return broker.consumer(group).consume(ALL, Reaction.ACKNOWLEDGE) > 0;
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
