package io.escrowmq.simulation;

import io.escrowmq.simulation.driver.Deployment;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.steps.Recovery;
import io.escrowmq.simulation.steps.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Runs one scenario on new nodes, and compares the nodes with the model after each step. */
final class ScenarioRunner {
  private static final Duration STEP_DURATION = Duration.ofMillis(10);

  /** The real time after which a scenario counts as hung. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Path RAM_DISK = Path.of("/dev/shm");
  private static final long MIN_RAM_DISK_BYTES = 2L << 30;

  private final Scenario scenario;
  private final History history = new History();
  private volatile int currentStep;

  record Result(History history, Optional<Failure> failure) {}

  private ScenarioRunner(Scenario scenario) {
    this.scenario = scenario;
  }

  static Result run(Scenario scenario) {
    ScenarioRunner runner = new ScenarioRunner(scenario);
    return new Result(
        runner.history,
        runner.runWithTimeout().map(cause -> new Failure(scenario, runner.currentStep, cause)));
  }

  private Optional<Throwable> runWithTimeout() {
    FutureTask<History> task = new FutureTask<>(this::runInNewDirectory);
    Thread thread = Thread.ofPlatform().daemon().name("seed-" + scenario.seed()).start(task);
    try {
      task.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(e.getCause());
    } catch (TimeoutException e) {
      e.setStackTrace(thread.getStackTrace());
      return Optional.of(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during seed " + scenario.seed(), e);
    }
  }

  private History runInNewDirectory() throws IOException {
    Path directory = Files.createTempDirectory(temporaryRoot(), "escrowmq-simulation");
    try (Deployment deployment = new Deployment(scenario.configuration(), history)) {
      deployment.start(directory, scenario.seed());
      for (int index = 0; index < scenario.steps().size(); index++) {
        apply(scenario.steps().get(index), deployment);
        currentStep = index + 1;
      }
      Recovery.run(deployment);
      return history;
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

  private void apply(Scenario.BrokerStep next, Deployment deployment) {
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
}
