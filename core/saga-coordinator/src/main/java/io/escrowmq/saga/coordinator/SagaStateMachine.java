package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The saga state machine: applies one event, timer or operator action to a saga. An instance
 * changes the saga in memory and collects the effects that must be written with it in one batch.
 * Every event may be duplicated, late or out of order.
 */
public final class SagaStateMachine {
  private static final long INITIAL_BACKOFF_MS = 1_000;
  private static final long MAX_BACKOFF_MS = Duration.ofMinutes(5).toMillis();
  private static final int MAX_DOUBLINGS = 20;
  private static final long MAX_GRACE_MS = Duration.ofHours(1).toMillis();

  /**
   * The time after which an unanswered command is sent again. Shorter than the time after which
   * retention deletes an unread command.
   */
  private static final long RESEND_INTERVAL_MS = Duration.ofDays(1).toMillis();

  final SagaInstance sagaInstance;
  final SagaTime time;
  private final PayloadStore stored;
  final Map<String, String> newPayloads = new LinkedHashMap<>();
  private final List<SagaMessages.OutgoingMessage> messages = new ArrayList<>();
  private final List<String> conflicts = new ArrayList<>();
  private int failures;
  private boolean changed;

  /**
   * The effects that must be written.
   *
   * @param changed false if the saga is unchanged
   * @param payloads the new payloads by key
   * @param timerAtMs when {@link #tick} must be called; {@link SagaInstance#NEVER} if an earlier
   *     timer is already set
   * @param conflicts descriptions of conflicts, for operators
   * @param failures the number of step failures
   */
  public record Effects(
      SagaInstance saga,
      boolean changed,
      Map<String, String> payloads,
      List<SagaMessages.OutgoingMessage> messages,
      long timerAtMs,
      List<String> conflicts,
      int failures) {}

  /** Creates a state machine that has no effects yet. */
  public SagaStateMachine(SagaInstance sagaInstance, PayloadStore stored, SagaTime time) {
    this.sagaInstance = sagaInstance;
    this.stored = stored;
    this.time = time;
  }

  /** Handles a service's reply, whose token {@link CommandToken#isOf belongs to} this saga. */
  public Effects answer(SagaInputMessage.Answer answer) {
    StepProgress stepProgress = sagaInstance.steps.get(answer.token().step());
    StepAction action = answer.token().action();
    if (answer.result() == SagaInputMessage.Result.FAILED) {
      if (isCurrent(stepProgress, answer)) {
        failed(stepProgress, action, answer.text(), answer.options().retryAfterMs());
      }
    } else if (answer.result() == SagaInputMessage.Result.PENDING) {
      pending(stepProgress, answer);
    } else if (action == StepAction.DO || action == StepAction.SETTLE) {
      decided(stepProgress, answer);
    } else if (stepProgress.state == action.pendingState) {
      onFollowUpReply(stepProgress, action, answer);
    }
    return finish();
  }

  /** Whether the reply belongs to the attempt for which the step waits. */
  private static boolean isCurrent(StepProgress stepProgress, SagaInputMessage.Answer answer) {
    int attempt = answer.options().attempt();
    return stepProgress.state == answer.token().action().pendingState
        && !stepProgress.has(StepProgress.Mark.RESTING)
        && (attempt == 0 || attempt == stepProgress.attempt());
  }

  private void pending(StepProgress stepProgress, SagaInputMessage.Answer answer) {
    if (answer.followUp()) {
      if (stepProgress.state == answer.token().action().pendingState) {
        sendAgain(stepProgress);
      } else if (stepProgress.has(StepProgress.Mark.BY_HAND)
          && !stepProgress.has(StepProgress.Mark.ANSWERED)
          && stepProgress.marks.add(StepProgress.Mark.CONTRADICTED)) {
        conflict(
            stepProgress.name(),
            "an operator has answered step %s, and its service has stored an answer of its own since"
                .formatted(stepProgress.name()));
      }
    } else if (isCurrent(stepProgress, answer) && !stepProgress.has(StepProgress.Mark.PENDING)) {
      stepProgress.beginPending();
      note(SagaDetails.Event.PENDING, stepProgress.name(), "");
    }
  }

  private void decided(StepProgress stepProgress, SagaInputMessage.Answer answer) {
    boolean done = answer.result() == SagaInputMessage.Result.DONE;
    if (!stepProgress.isUndecided()) {
      onLateReply(stepProgress, done, answer.followUp());
    } else if (done) {
      stepProgress.marks.add(StepProgress.Mark.ANSWERED);
      if (answer.followUp()) {
        stepProgress.marks.add(StepProgress.Mark.WANTS_CONFIRMATION);
      }
      done(stepProgress, answer.text());
    } else if (stepProgress.mayRefuse()) {
      refused(stepProgress, answer.text(), answer.followUp());
    } else {
      failed(stepProgress, StepAction.DO, "refused after the pivot: " + answer.text());
    }
  }

  /**
   * Handles a reply for which the step no longer waits, and records a conflict if the reply
   * contradicts the step's state. Most late replies are harmless: they are duplicates, or an undo
   * command already compensates their effect.
   */
  private void onLateReply(StepProgress stepProgress, boolean done, boolean wantsConfirmation) {
    boolean assumed =
        stepProgress.has(StepProgress.Mark.BY_HAND)
            && !stepProgress.has(StepProgress.Mark.ANSWERED);
    boolean contradicts =
        switch (stepProgress.state) {
          case REFUSED -> done;
          case DONE -> assumed && (!done || wantsConfirmation);
          case UNDONE -> assumed && done;
          default -> false;
        };
    if (contradicts && stepProgress.marks.add(StepProgress.Mark.CONTRADICTED)) {
      String reported = wantsConfirmation ? "done, to be confirmed" : "done";
      conflict(
          stepProgress.name(),
          "step %s counts as %s, and its service says: %s"
              .formatted(
                  stepProgress.name(),
                  stepProgress.state.name().toLowerCase(Locale.ROOT),
                  done ? reported : "refused"));
    }
  }

  /** Handles the awaited reply to a compose, confirm or undo command. */
  private void onFollowUpReply(
      StepProgress stepProgress, StepAction action, SagaInputMessage.Answer answer) {
    boolean done = answer.result() == SagaInputMessage.Result.DONE;
    if (action != StepAction.COMPOSE && done) {
      closed(stepProgress);
    } else if (done) {
      composed(stepProgress, answer);
    } else if (action == StepAction.COMPOSE && stepProgress.mayRefuse()) {
      refused(stepProgress, answer.text(), false);
    } else {
      failed(stepProgress, action, "refused what cannot be refused: " + answer.text());
    }
  }

  private void composed(StepProgress stepProgress, SagaInputMessage.Answer answer) {
    // The sender's permission was checked only for the step name in the reply, so that name must
    // match this step.
    if (!answer.step().equals(stepProgress.name())) {
      failed(stepProgress, StepAction.COMPOSE, "the answer names the step " + answer.step());
    } else if (answer.text().equals("null")) {
      stepProgress.transitionTo(StepState.LEFT_OUT);
      note(SagaDetails.Event.LEFT_OUT, stepProgress.name(), "");
    } else {
      newPayloads.put(PayloadStore.command(sagaInstance.id(), stepProgress.number), answer.text());
      note(SagaDetails.Event.COMPOSED, stepProgress.name(), "");
      stepProgress.sinceMs = stepProgress.hasTimeLimit() ? stepProgress.sinceMs : time.timerMs();
      stepProgress.transitionTo(StepState.DOING);
      send(stepProgress);
    }
  }

  void done(StepProgress stepProgress, String answer) {
    newPayloads.put(PayloadStore.answer(sagaInstance.id(), stepProgress.number), answer);
    stepProgress.transitionTo(StepState.DONE);
    note(SagaDetails.Event.DONE, stepProgress.name(), "");
  }

  /** Records that the step was confirmed or undone, as requested. */
  void closed(StepProgress stepProgress) {
    boolean undone = stepProgress.state == StepState.UNDOING;
    stepProgress.transitionTo(undone ? StepState.UNDONE : StepState.CONFIRMED);
    note(
        undone ? SagaDetails.Event.STEP_UNDONE : SagaDetails.Event.CONFIRMED,
        stepProgress.name(),
        "");
  }

  void refused(StepProgress stepProgress, String reason, boolean wantsUndo) {
    note(SagaDetails.Event.REFUSED, stepProgress.name(), reason);
    if (!wantsUndo) {
      stepProgress.transitionTo(StepState.REFUSED);
    }
    turnBack(stepProgress, SagaCancellation.causeOfRefusal(sagaInstance, reason));
  }

  private void failed(StepProgress stepProgress, StepAction action, String reason) {
    failed(stepProgress, action, reason, -1);
  }

  private void failed(
      StepProgress stepProgress, StepAction action, String reason, long retryAfterMs) {
    if (stepProgress.state == action.pendingState
        && stepProgress.marks.add(StepProgress.Mark.RESTING)) {
      long doubledMs = INITIAL_BACKOFF_MS << Math.min(stepProgress.failures, MAX_DOUBLINGS);
      stepProgress.endPending(time.timerMs());
      stepProgress.sendAtMs =
          time.timerMs() + (retryAfterMs < 0 ? Math.min(MAX_BACKOFF_MS, doubledMs) : retryAfterMs);
      stepProgress.failures++;
      failures++;
      note(SagaDetails.Event.FAILED, stepProgress.name(), reason);
    }
  }

  /**
   * Handles a due timer of the saga, which may be obsolete.
   *
   * @param servingSinceMs when this broker started serving, on the clock of the timers
   */
  public Effects tick(long servingSinceMs) {
    long nowMs = time.timerMs();
    if (sagaInstance.isOpen() && sagaInstance.wakeAtMs <= nowMs) {
      sagaInstance.wakeAtMs = SagaInstance.NEVER;
      changed = true;
    }
    for (StepProgress stepProgress : sagaInstance.pendingSteps()) {
      allowForOutage(stepProgress, servingSinceMs);
      if (stepProgress.dueMs() > nowMs) {
        continue;
      }
      if (nowMs < stepProgress.deadlineMs()) {
        send(stepProgress);
      } else if (stepProgress.hasTimeLimit()) {
        note(SagaDetails.Event.EXPIRED, stepProgress.name(), "");
        giveUp(stepProgress, "not done within its time limit");
      } else {
        stepProgress.marks.add(StepProgress.Mark.PARKED);
        note(SagaDetails.Event.PARKED, stepProgress.name(), "");
      }
    }
    return finish();
  }

  /**
   * Extends a time limit so that services have time to reply after the broker starts. The store may
   * be a backup of a saga that has since advanced, and undoing only the steps that the backup knows
   * would leave the later steps in effect.
   */
  private void allowForOutage(StepProgress stepProgress, long servingSinceMs) {
    long earliestMs = servingSinceMs + Math.min(stepProgress.limitMs(), MAX_GRACE_MS);
    if (stepProgress.hasTimeLimit() && stepProgress.deadlineMs() < earliestMs) {
      stepProgress.sinceMs = earliestMs - stepProgress.limitMs();
      changed = true;
    }
  }

  /**
   * Gives up on a step that has a time limit, and starts compensating the saga. A pivot that does
   * not reply is never treated as refused; its service instead gets a settle command, which asks
   * for the step's final outcome.
   */
  void giveUp(StepProgress stepProgress, String reason) {
    if (stepProgress.plan.place() == StepPlan.Place.PIVOT
        && stepProgress.state == StepState.DOING) {
      request(stepProgress, StepAction.SETTLE);
    } else {
      turnBack(stepProgress, reason);
    }
  }

  /**
   * Starts compensating the saga. Every step whose command was sent is undone, whether or not it
   * has replied.
   */
  private void turnBack(StepProgress at, String reason) {
    sagaInstance.phase = SagaInstance.Phase.UNDOING;
    sagaInstance.causeStep = at.name();
    sagaInstance.cause = SagaInstance.truncate(reason);
    for (StepProgress stepProgress : sagaInstance.steps) {
      if (stepProgress.state == StepState.COMPOSING) {
        stepProgress.transitionTo(StepState.WAITING);
      } else if (stepProgress.plan.stage() == at.plan.stage()
          && (stepProgress.isUndecided() || stepProgress.state == StepState.DONE)) {
        request(stepProgress, StepAction.UNDO);
      }
    }
  }

  /** Advances the saga as far as possible without another reply, and returns the effects. */
  Effects finish() {
    while (sagaInstance.isOpen() && sagaInstance.pendingSteps().isEmpty()) {
      advance();
    }
    long dueMs =
        sagaInstance.steps.stream().mapToLong(StepProgress::dueMs).min().orElse(SagaInstance.NEVER);
    // Set a new timer only if it is earlier than the current one. A timer that fires too early
    // costs one read, which is cheaper than moving the timer at every step.
    long timerAtMs = dueMs < sagaInstance.wakeAtMs ? dueMs : SagaInstance.NEVER;
    sagaInstance.wakeAtMs = Math.min(sagaInstance.wakeAtMs, dueMs);
    return new Effects(
        sagaInstance, changed, newPayloads, messages, timerAtMs, conflicts, failures);
  }

  private void advance() {
    List<StepProgress> next =
        switch (sagaInstance.phase) {
          case DOING ->
              firstStage(
                  sagaInstance.steps, stepProgress -> stepProgress.state == StepState.WAITING);
          case CONFIRMING ->
              firstStage(
                  sagaInstance.steps,
                  stepProgress ->
                      stepProgress.state == StepState.DONE
                          && stepProgress.has(StepProgress.Mark.WANTS_CONFIRMATION));
          default ->
              firstStage(
                  sagaInstance.steps.reversed(),
                  stepProgress -> stepProgress.state == StepState.DONE);
        };
    for (StepProgress stepProgress : next) {
      request(
          stepProgress,
          switch (sagaInstance.phase) {
            case DOING -> stepProgress.plan.composed() ? StepAction.COMPOSE : StepAction.DO;
            case CONFIRMING -> StepAction.CONFIRM;
            default -> StepAction.UNDO;
          });
    }
    if (next.isEmpty()) {
      endPhase();
    }
  }

  private static List<StepProgress> firstStage(
      List<StepProgress> steps, Predicate<StepProgress> filter) {
    List<StepProgress> all = steps.stream().filter(filter).toList();
    return all.stream()
        .filter(stepProgress -> stepProgress.plan.stage() == all.getFirst().plan.stage())
        .toList();
  }

  private void endPhase() {
    if (sagaInstance.phase == SagaInstance.Phase.DOING) {
      sagaInstance.phase = SagaInstance.Phase.CONFIRMING;
      return;
    }
    boolean complete = sagaInstance.phase == SagaInstance.Phase.CONFIRMING;
    sagaInstance.phase = complete ? SagaInstance.Phase.COMPLETE : SagaInstance.Phase.UNDONE;
    // Use the later time, so that a wall clock that was set back does not shorten the retention of
    // the ended saga and its key.
    sagaInstance.endedAtMs = Math.max(time.wallMs(), time.storeMs());
    note(complete ? SagaDetails.Event.COMPLETE : SagaDetails.Event.UNDONE, "", "");
    sendEnd(false);
  }

  void sendEnd(boolean repeated) {
    messages.add(SagaMessages.end(sagaInstance, this::payload, repeated));
  }

  private Optional<String> payload(String key) {
    return Optional.ofNullable(newPayloads.get(key)).or(() -> stored.find(key));
  }

  private void request(StepProgress stepProgress, StepAction action) {
    stepProgress.transitionTo(action.pendingState);
    stepProgress.sinceMs = time.timerMs();
    send(stepProgress);
  }

  /** Sends the step's current command at once, even if the step is parked. */
  void sendAgain(StepProgress stepProgress) {
    if (stepProgress.marks.remove(StepProgress.Mark.PARKED)) {
      stepProgress.sinceMs = time.timerMs();
    }
    send(stepProgress);
  }

  /** Sends the command whose reply the step waits for. */
  void send(StepProgress stepProgress) {
    StepAction action = StepAction.pendingIn(stepProgress.state).orElseThrow();
    stepProgress.marks.remove(StepProgress.Mark.RESTING);
    stepProgress.endPending(time.timerMs());
    stepProgress.sendAtMs = time.timerMs() + RESEND_INTERVAL_MS;
    messages.add(SagaMessages.command(sagaInstance, stepProgress, action, this::payload));
    note(SagaDetails.Event.SENT, stepProgress.name(), action.wireName());
  }

  void conflict(String step, String description) {
    conflicts.add(description);
    note(SagaDetails.Event.CONFLICT, step, description);
  }

  void note(SagaDetails.Event event, String step, String text) {
    sagaInstance.note(time.wallMs(), event, step, text);
    changed = true;
  }
}
