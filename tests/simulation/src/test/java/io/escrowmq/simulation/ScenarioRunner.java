package io.escrowmq.simulation;

import io.escrowmq.simulation.driver.History;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs one scenario on a thread of its own, so that a hang becomes a failure. */
final class ScenarioRunner {

  /** The real time after which a scenario counts as hung. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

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
    FutureTask<History> task =
        new FutureTask<>(() -> {
          scenario.run(history, finished -> currentStep = finished);
          return history;
        });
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
}
