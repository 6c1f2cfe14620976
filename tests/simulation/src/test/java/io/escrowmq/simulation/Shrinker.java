package io.escrowmq.simulation;

import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Removes features and steps from a failed scenario for as long as the same check fails. */
final class Shrinker {
  private static final int MAX_RUNS = 400;

  private Failure smallest;
  private int runs;

  private Shrinker(Failure failure) {
    this.smallest = failure;
  }

  static Failure shrink(Failure failure) {
    // Each further run of a hung scenario would wait for the timeout.
    if (failure.cause() instanceof TimeoutException) {
      return failure;
    }
    Shrinker shrinker = new Shrinker(failure);
    shrinker.accept(failure.scenario().limitedTo(failure.step() + 1));
    Failure before;
    do {
      before = shrinker.smallest;
      shrinker.removeFeatures();
      shrinker.removeSteps();
    } while (!shrinker.smallest.equals(before));
    return shrinker.smallest;
  }

  private void removeFeatures() {
    boolean simplified = true;
    while (simplified) {
      simplified = smallest.scenario().simplifications().anyMatch(this::accept);
    }
  }

  private void removeSteps() {
    for (int count = Integer.highestOneBit(size()); count > 0; count /= 2) {
      int from = 0;
      while (from < size()) {
        if (!accept(smallest.scenario().without(from, count))) {
          from += count;
        }
      }
    }
  }

  private int size() {
    return smallest.scenario().steps().size();
  }

  private boolean accept(Scenario candidate) {
    if (runs++ >= MAX_RUNS) {
      return false;
    }
    Optional<Failure> same =
        ScenarioRunner.run(candidate).failure().filter(it -> it.check().equals(smallest.check()));
    same.ifPresent(it -> smallest = it);
    return same.isPresent();
  }
}
