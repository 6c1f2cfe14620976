package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The action that a command requests from a step's service. Its name is part of tokens and messages, and must not change.
 */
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

  /**
   * Returns the action whose reply a step in this state waits for.
   */
  static Optional<Action> during(StepState state) {
    for (Action action : ALL) {
      if (action.meanwhile == state) {
        return Optional.of(action);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the name that messages use.
   */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
