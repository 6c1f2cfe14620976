package io.escrowmq.simulation;

import io.escrowmq.simulation.driver.Configuration;
import io.escrowmq.simulation.driver.Deployment;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.simulation.steps.Choices;
import io.escrowmq.simulation.steps.Recovery;
import io.escrowmq.simulation.steps.Step;
import io.escrowmq.simulation.steps.StepKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * A scenario for brokers with their own stores, which are compared with the model after each step.
 */
record BrokerScenario(long seed, Configuration configuration, List<BrokerStep> steps)
    implements Scenario {
  private static final int MIN_STEPS = 30;
  private static final int MAX_STEPS = 120;
  private static final int MAX_FOCUS = 3;
  private static final Duration STEP_DURATION = Duration.ofMillis(10);
  private static final Path RAM_DISK = Path.of("/dev/shm");
  private static final long MIN_RAM_DISK_BYTES = 2L << 30;

  /** A step, and the broker on which it acts. */
  record BrokerStep(String broker, Step step) {
    @Override
    public String toString() {
      return broker + ": " + step;
    }
  }

  /**
   * Generates the scenario of a seed. Each seed enables a random subset of the kinds of steps
   * (swarm testing), because some steps, such as a restart, undo the states in which others fail.
   */
  static BrokerScenario of(long seed) {
    Choices choices = new Choices(seed);
    Configuration configuration = choices.configuration();
    // A focused scenario has few optional kinds, which then meet each other more often.
    int focus = choices.between(1, MAX_FOCUS);
    List<StepKind> weighted = new ArrayList<>();
    for (StepKind kind : StepKind.all()) {
      int factor = kind.rarity() == 1 ? 1 : focus;
      if (kind.supported().test(configuration) && choices.oneIn(kind.rarity() * factor)) {
        weighted.addAll(Collections.nCopies(kind.weight() * factor, kind));
      }
    }
    List<NodeSpec> nodes = configuration.nodes();
    NodeSpec busiest = choices.of(nodes);
    List<BrokerStep> steps = new ArrayList<>();
    for (int remaining = choices.between(MIN_STEPS, MAX_STEPS); remaining > 0; remaining--) {
      NodeSpec node = choices.oneIn(3) ? busiest : choices.of(nodes);
      steps.add(new BrokerStep(node.name(), choices.of(weighted).generator().apply(choices)));
    }
    return new BrokerScenario(seed, configuration, List.copyOf(steps));
  }

  @Override
  public void run(History history, IntConsumer onProgress) throws IOException {
    Path directory = Files.createTempDirectory(temporaryRoot(), "escrowmq-simulation");
    try (Deployment deployment = new Deployment(configuration, history)) {
      deployment.start(directory, seed);
      for (int index = 0; index < steps.size(); index++) {
        apply(steps.get(index), deployment, history);
        onProgress.accept(index + 1);
      }
      Recovery.run(deployment);
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.toList().reversed()) {
          Files.delete(file);
        }
      }
    }
  }

  /** Prefers a file system in memory, because power cuts are simulated and need no real syncs. */
  private static Path temporaryRoot() {
    return Files.isWritable(RAM_DISK) && RAM_DISK.toFile().getUsableSpace() >= MIN_RAM_DISK_BYTES
        ? RAM_DISK
        : Path.of(System.getProperty("java.io.tmpdir"));
  }

  private static void apply(BrokerStep next, Deployment deployment, History history) {
    Step step = next.step();
    history.record("step", next);
    if (step.apply(deployment.broker(next.broker()))) {
      history.record(step.getClass().getSimpleName(), "took effect");
    }
    if (!step.keepsCachesCold()) {
      deployment.advance(STEP_DURATION);
      deployment.inspect();
    }
  }

  @Override
  public Scenario without(int from, int count) {
    return new BrokerScenario(seed, configuration, Scenario.without(steps, from, count));
  }

  @Override
  public String options() {
    return "--brokers --seed " + seed;
  }

  @Override
  public Stream<Scenario> simplifications() {
    return configuration.simplifications().stream().map(this::with);
  }

  private Scenario with(Configuration other) {
    List<String> brokers = other.nodes().stream().map(NodeSpec::name).toList();
    return new BrokerScenario(
        seed, other, steps.stream().filter(it -> brokers.contains(it.broker())).toList());
  }
}
