package io.escrowmq.simulation.steps;

import java.util.List;
import java.util.function.Predicate;

/** Selects one of the candidates that exist when a step runs, such as an open transaction. */
record Pick(int index) {
  static final Pick FIRST = new Pick(0);

  /** Applies the action to the selected candidate. Returns false if there is no candidate. */
  <T> boolean from(List<T> candidates, Predicate<T> action) {
    return !candidates.isEmpty() && action.test(of(candidates));
  }

  <T> T of(List<T> candidates) {
    return candidates.get(index % candidates.size());
  }

  @Override
  public String toString() {
    return Integer.toString(index);
  }
}
