package io.escrowmq.simulation;

import io.escrowmq.simulation.cluster.ClusterRun;
import io.escrowmq.simulation.cluster.KeyOrderRun;
import io.escrowmq.simulation.cluster.KeyOrderStep;
import io.escrowmq.simulation.cluster.KeyOrderStep.Kind;
import io.escrowmq.simulation.cluster.Receiving;
import io.escrowmq.simulation.driver.History;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/** A scenario in which a group keeps the order of keys while its calls and its processes fail. */
record KeyOrderScenario(
    long seed, KeyOrderRun.Configuration configuration, List<KeyOrderStep> steps)
    implements Scenario {
  private static final int MIN_STEPS = 10;
  private static final int MAX_STEPS = 40;

  /** Generates the scenario of a seed, from a random subset of the kinds of steps. */
  static KeyOrderScenario of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Receiving receiving =
        random.nextBoolean()
            ? Receiving.PULL
            : random.nextBoolean() ? Receiving.POP : Receiving.POP_WITH_RECEIPTS;
    var configuration =
        new KeyOrderRun.Configuration(
            new ClusterRun.Configuration(random.nextInt(1, 3), random.nextInt(1, 3)),
            random.nextInt(1, 4),
            receiving,
            random.nextInt(1, 5),
            receiving == Receiving.POP_WITH_RECEIPTS || random.nextInt(4) > 0,
            random.nextInt(3) > 0);
    List<Kind> kinds =
        Stream.of(Kind.values()).filter(it -> it == Kind.SEND || random.nextBoolean()).toList();
    return new KeyOrderScenario(
        seed,
        configuration,
        Stream.generate(() -> KeyOrderStep.of(kinds.get(random.nextInt(kinds.size())), random))
            .limit(random.nextInt(MIN_STEPS, MAX_STEPS))
            .toList());
  }

  @Override
  public String options() {
    return "--keys --seed " + seed;
  }

  @Override
  public void run(History history, IntConsumer onProgress) {
    new KeyOrderRun(seed, configuration, history).run(steps, onProgress);
  }

  @Override
  public Scenario without(int from, int count) {
    return new KeyOrderScenario(seed, configuration, Scenario.without(steps, from, count));
  }

  @Override
  public Stream<Scenario> simplifications() {
    return Stream.empty();
  }
}
