package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The action that a command requests from a step's service. The constants' names are part of tokens
 * and messages, and must not change.
 */
public enum StepAction {
  COMPOSE(StepState.COMPOSING),
  DO(StepState.DOING),
  SETTLE(StepState.SETTLING),
  CONFIRM(StepState.CONFIRMING),
  UNDO(StepState.UNDOING);

  private static final List<StepAction> ALL = List.of(values());

  final StepState pendingState;

  StepAction(StepState pendingState) {
    this.pendingState = pendingState;
  }

  /** Returns the action whose reply a step in this state waits for. */
  static Optional<StepAction> pendingIn(StepState state) {
    for (StepAction action : ALL) {
      if (action.pendingState == state) {
        return Optional.of(action);
      }
    }
    return Optional.empty();
  }

  /** Returns the name that messages use. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
