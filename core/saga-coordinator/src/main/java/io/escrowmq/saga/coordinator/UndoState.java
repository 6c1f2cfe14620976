package io.escrowmq.saga.coordinator;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The events that make one saga turn back. Part of a {@link SagaInstance}; not thread-safe. */
final class UndoState {
  /** The cancellations that wait for the start. Only a row without steps has any. */
  final List<SagaCancellation.Request> earlyCancellations = new ArrayList<>();

  /** Set as soon as the saga tries to turn back, which its pivot can still prevent. */
  @Nullable UndoCause cause;

  /** The step at which the compensation began; empty until then, like the reason. */
  String step = "";

  String reason = "";

  /** The reason of the application's cancellation; empty if there was none. */
  String cancelReason = "";

  /** Whether the cancellation has preceded all commands. */
  boolean cancelledAtStart;

  boolean isCancelled() {
    return !cancelReason.isEmpty();
  }

  /** Records an event that tries to turn the saga back, unless an earlier one is recorded. */
  void recordCause(UndoCause event) {
    if (cause == null) {
      cause = event;
    }
  }

  /** Begins the compensation. If a cancellation is the cause, its reason replaces the given one. */
  void begin(String atStep, String text) {
    step = atStep;
    boolean cancelled = cause == UndoCause.CANCELLED && isCancelled();
    reason = SagaInstance.truncate(cancelled ? UndoCause.CANCELLATION_PREFIX + cancelReason : text);
  }
}
