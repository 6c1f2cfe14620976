package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** What a step's service is asked. Its number is part of tokens: new ones go to the end. */
public enum Action {
  COMPOSE(StepState.COMPOSING),
  DO(StepState.DOING),
  SETTLE(StepState.SETTLING),
  CONFIRM(StepState.CONFIRMING),
  UNDO(StepState.UNDOING);

  private static final List<Action> ALL = List.of(values());

  final StepState meanwhile;

  Action(StepState meanwhile) {
    this.meanwhile = meanwhile;
  }

  /** That which a step in this state waits to have answered. */
  static Optional<Action> during(StepState state) {
    for (Action action : ALL) {
      if (action.meanwhile == state) {
        return Optional.of(action);
      }
    }
    return Optional.empty();
  }

  /** As messages have it. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
