package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.Deployment;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.HeldMessages;
import io.escrowmq.simulation.model.Invariant;
import java.time.Duration;

/** The end of every scenario: all faults stop, and then everything must be delivered. */
public final class Recovery {
  /** Longer than every lease and every retry's delay. */
  static final Duration QUIET_PERIOD = Duration.ofMinutes(4);

  private Recovery() {}

  public static void run(Deployment deployment) {
    deployment.brokers().forEach(new QuerySteps.QueryMessageHistories()::apply);
    Draft.KEYS.forEach(
        key -> deployment.brokers().forEach(new FindMessages(key, Pick.FIRST)::apply));
    repeat(deployment, new StorageSteps.BucketOutage(false));
    repeat(deployment, new AccessSteps.LiftRestriction(Pick.FIRST));
    repeat(
        deployment,
        new TransactionSteps.Decide(Pick.FIRST, true, TransactionSteps.Decider.PRODUCER));
    deliverAfter(deployment, QUIET_PERIOD);
    deployment.brokers().stream()
        .flatMap(broker -> broker.model().held().delayed().stream())
        .mapToLong(HeldMessages.Delayed::dueMs)
        .max()
        .ifPresent(
            lastMs -> deliverAfter(deployment, Duration.ofMillis(lastMs - deployment.nowMs())));
    for (SimulatedBroker broker : deployment.brokers()) {
      for (GroupSpec group : deployment.configuration().groups()) {
        var missed = broker.model().group(group.name()).due(deployment.nowMs());
        Invariant.DELIVERY.require(missed.isEmpty(), "%s still waits for %s", group, missed);
      }
    }
    deployment.brokers().forEach(new QuerySteps.QueryMessageHistories()::apply);
  }

  private static void deliverAfter(Deployment deployment, Duration wait) {
    deployment.advance(wait);
    deployment.inspect();
    repeat(deployment, new LinkSteps.CopyOverLink(false));
    for (GroupSpec group : deployment.configuration().groups()) {
      repeat(deployment, new ConsumerSteps.Consume(group.name(), ConsumerSteps.ALL));
    }
    deployment.brokers().forEach(new QuerySteps.QueryLag()::apply);
  }

  /** Repeats a step on each broker until the step has no effect. */
  private static void repeat(Deployment deployment, Step step) {
    for (SimulatedBroker broker : deployment.brokers()) {
      while (step.apply(broker)) {
        broker.inspector().inspect();
      }
    }
  }
}
