package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.StepState;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The saga state machine: applies one event, timer or operator action to a saga. An instance
 * changes the saga in memory and collects the effects that must be written with it in one batch.
 * Every event may be duplicated, late or out of order.
 */
public final class SagaStateMachine {
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(1_000, 300_000);
  private static final long MAX_GRACE_MS = Duration.ofHours(1).toMillis();

  /**
   * The time after which an unanswered command is sent again. Shorter than the time after which
   * retention deletes an unread command.
   */
  private static final long RESEND_INTERVAL_MS = Duration.ofDays(1).toMillis();

  final SagaInstance saga;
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
   * @param timerAtMs when {@link #tick} must be called; {@link SagaInstance#NEVER} if no timer is
   *     needed, or an earlier timer is already set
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
  public SagaStateMachine(SagaInstance saga, PayloadStore stored, SagaTime time) {
    this.saga = saga;
    this.stored = stored;
    this.time = time;
  }

  /**
   * Applies a rewind of the store to a saga that was started before it. The saga may have been
   * compensated in the lost period, so it rechecks each done step before it continues. It may also
   * have completed, so only a refusal or an operator turns it back.
   *
   * @param rewoundAtMs the time of the last rewind; 0 if there was none
   */
  public SagaStateMachine after(long rewoundAtMs) {
    if (saga.isOpen()
        && saga.origin.startedAtMs() <= rewoundAtMs
        && saga.rewoundAtMs < rewoundAtMs) {
      saga.rewoundAtMs = rewoundAtMs;
      saga.steps.forEach(step -> step.rechecked = false);
      changed = true;
    }
    return this;
  }

  /** Repeats the commands whose replies were announced, because a rewind may have lost them. */
  public Effects repeatDeferredCommands() {
    saga.pendingSteps().stream()
        .filter(it -> it.has(StepProgress.Mark.PENDING))
        .forEach(this::send);
    return finish();
  }

  /** Handles a service's reply, whose token {@link CommandToken#isOf belongs to} this saga. */
  public Effects answer(SagaInputMessage.Answer answer) {
    StepProgress step = saga.steps.get(answer.token().step());
    StepAction action = answer.token().action();
    if (answer.result() == SagaInputMessage.Result.FAILED) {
      if (isCurrent(step, answer)) {
        failed(step, action, answer.text(), answer.options().retryAfterMs());
      }
    } else if (answer.result() == SagaInputMessage.Result.PENDING) {
      pending(step, answer);
    } else if (action == StepAction.DO || action == StepAction.SETTLE) {
      decided(step, answer);
    } else if (step.state == action.pendingState) {
      onFollowUpReply(step, action, answer);
    }
    return finish();
  }

  /** Whether the reply belongs to the attempt for which the step waits. */
  private static boolean isCurrent(StepProgress step, SagaInputMessage.Answer answer) {
    int attempt = answer.options().attempt();
    return step.state == answer.token().action().pendingState
        && !step.has(StepProgress.Mark.RESTING)
        && (attempt == 0 || attempt == step.attempt());
  }

  private void pending(StepProgress step, SagaInputMessage.Answer answer) {
    if (answer.followUp()) {
      if (step.state == answer.token().action().pendingState) {
        sendAgain(step);
      } else if (step.has(StepProgress.Mark.BY_HAND)
          && !step.has(StepProgress.Mark.ANSWERED)
          && step.marks.add(StepProgress.Mark.CONTRADICTED)) {
        conflict(
            step.name(),
            "an operator has answered step %s, and its service has stored an answer of its own since"
                .formatted(step.name()));
      }
    } else if (isCurrent(step, answer) && !step.has(StepProgress.Mark.PENDING)) {
      step.beginPending();
      note(SagaDetails.Event.PENDING, step.name(), "");
    }
  }

  private void decided(StepProgress step, SagaInputMessage.Answer answer) {
    boolean done = answer.result() == SagaInputMessage.Result.DONE;
    if (!step.isUndecided()) {
      onLateReply(step, done, answer.followUp());
    } else if (step.isRechecking()) {
      onRecheckReply(step, answer);
    } else if (done) {
      step.marks.add(StepProgress.Mark.ANSWERED);
      if (answer.followUp()) {
        step.marks.add(StepProgress.Mark.WANTS_CONFIRMATION);
      }
      done(step, answer.text());
    } else if (step.mayRefuse()) {
      refused(step, answer.text(), answer.followUp());
    } else {
      failed(step, StepAction.DO, "refused after the pivot: " + answer.text());
    }
  }

  private void onRecheckReply(StepProgress step, SagaInputMessage.Answer answer) {
    if (answer.result() == SagaInputMessage.Result.DONE) {
      if (answer.token().action() == StepAction.SETTLE) {
        step.transitionTo(StepState.DONE);
        note(SagaDetails.Event.DONE, step.name(), "still done");
      }
    } else if (!saga.hasPassedPivot()) {
      // The step's topic has a "do" that took effect, so a replay must also find an "undo".
      refused(step, answer.text(), true);
    } else {
      String cause =
          "step %s was undone before the store went back, and the pivot is done"
              .formatted(step.name());
      if (step.marks.add(StepProgress.Mark.CONTRADICTED)) {
        conflict(step.name(), cause);
      }
      park(step, cause + ". Book the step's effect again, and answer 'done' for it");
    }
  }

  /**
   * Handles a reply for which the step no longer waits, and records a conflict if the reply
   * contradicts the step's state. Most late replies are harmless: they are duplicates, or an undo
   * command already compensates their effect.
   */
  private void onLateReply(StepProgress step, boolean done, boolean wantsConfirmation) {
    boolean assumed = step.has(StepProgress.Mark.BY_HAND) && !step.has(StepProgress.Mark.ANSWERED);
    boolean contradicts =
        switch (step.state) {
          case REFUSED -> done;
          case DONE -> done ? assumed && wantsConfirmation : assumed || step.mayRefuse();
          case CONFIRMING, CONFIRMED -> !done && step.mayRefuse();
          case UNDONE -> assumed && done;
          default -> false;
        };
    if (contradicts && step.marks.add(StepProgress.Mark.CONTRADICTED)) {
      String reported = wantsConfirmation ? "done, to be confirmed" : "done";
      conflict(
          step.name(),
          "step %s counts as %s, and its service says: %s"
              .formatted(
                  step.name(),
                  step.state.name().toLowerCase(Locale.ROOT),
                  done ? reported : "refused"));
    }
  }

  /** Handles the awaited reply to a compose, confirm or undo command. */
  private void onFollowUpReply(
      StepProgress step, StepAction action, SagaInputMessage.Answer answer) {
    boolean done = answer.result() == SagaInputMessage.Result.DONE;
    if (action != StepAction.COMPOSE && done) {
      confirmedOrUndone(step);
    } else if (done) {
      if (new FirstCommandGuard(this).admits(step)) {
        composed(step, answer);
      }
    } else if (action == StepAction.COMPOSE && step.mayRefuse() && saga.isRestored()) {
      // No row records a compose reply, so the reply of the lost period may have been different.
      giveUpOrPark(step, UndoCause.REFUSED, answer.text());
    } else if (action == StepAction.COMPOSE && step.mayRefuse()) {
      refused(step, answer.text(), false);
    } else {
      failed(step, action, "refused what cannot be refused: " + answer.text());
    }
  }

  private void composed(StepProgress step, SagaInputMessage.Answer answer) {
    // The sender's permission was checked only for the step name in the reply, so that name must
    // match this step.
    if (!answer.step().equals(step.name())) {
      failed(step, StepAction.COMPOSE, "the answer names the step " + answer.step());
    } else if (step.plan.place() == StepPlan.Place.PIVOT && !saga.nextRechecks().isEmpty()) {
      // A pivot cannot be undone, so it is composed again after the rechecks.
      step.transitionTo(StepState.WAITING);
    } else if (answer.text().equals("null")) {
      step.transitionTo(StepState.LEFT_OUT);
      note(SagaDetails.Event.LEFT_OUT, step.name(), "");
    } else {
      newPayloads.put(PayloadStore.command(saga.id(), step.number), answer.text());
      note(SagaDetails.Event.COMPOSED, step.name(), "");
      step.rechecked = false;
      step.sinceMs = step.hasTimeLimit() ? step.sinceMs : time.timerMs();
      step.transitionTo(
          saga.phase == SagaInstance.Phase.DOING
              ? saga.actionToRun(step).pendingState
              : StepState.UNDOING);
      send(step);
    }
  }

  void done(StepProgress step, String answer) {
    newPayloads.put(PayloadStore.answer(saga.id(), step.number), answer);
    step.transitionTo(StepState.DONE);
    note(SagaDetails.Event.DONE, step.name(), "");
  }

  /**
   * Completes the step's pending undo or confirm command, by moving the step to UNDONE or
   * CONFIRMED.
   */
  void confirmedOrUndone(StepProgress step) {
    boolean undone = step.state == StepState.UNDOING;
    step.transitionTo(undone ? StepState.UNDONE : StepState.CONFIRMED);
    note(undone ? SagaDetails.Event.STEP_UNDONE : SagaDetails.Event.CONFIRMED, step.name(), "");
  }

  void refused(StepProgress step, String reason, boolean wantsUndo) {
    note(SagaDetails.Event.REFUSED, step.name(), reason);
    if (!wantsUndo) {
      step.transitionTo(StepState.REFUSED);
    }
    saga.undo.recordCause(UndoCause.REFUSED);
    turnBack(step, reason, saga.isRestored());
  }

  private void failed(StepProgress step, StepAction action, String reason) {
    failed(step, action, reason, -1);
  }

  private void failed(StepProgress step, StepAction action, String reason, long retryAfterMs) {
    if (step.state == action.pendingState && step.marks.add(StepProgress.Mark.RESTING)) {
      long seed = 31L * saga.id().hashCode() + step.name().hashCode();
      long backoffMs = BACKOFF.delay(step.failures + 1, seed).toMillis();
      step.endPending(time.timerMs());
      step.sendAtMs = time.timerMs() + (retryAfterMs < 0 ? backoffMs : retryAfterMs);
      step.failures++;
      failures++;
      note(SagaDetails.Event.FAILED, step.name(), reason);
    }
  }

  /**
   * Handles a due timer: resends commands, and expires or parks steps. An obsolete timer, for which
   * no step is due, sends nothing.
   *
   * @param servingSinceMs when this broker started serving, on the clock of the timers
   */
  public Effects tick(long servingSinceMs) {
    long nowMs = time.timerMs();
    if (saga.isOpen() && saga.wakeAtMs <= nowMs) {
      saga.wakeAtMs = SagaInstance.NEVER;
      changed = true;
    }
    for (StepProgress step : saga.pendingSteps()) {
      allowForOutage(step, servingSinceMs);
      if (step.dueMs() > nowMs) {
        continue;
      }
      if (nowMs < step.deadlineMs()) {
        send(step);
      } else if (step.hasTimeLimit()) {
        note(SagaDetails.Event.EXPIRED, step.name(), "");
        giveUpOrPark(step, UndoCause.TIMED_OUT, UndoCause.TIMEOUT_REASON);
      } else {
        park(step, "");
      }
    }
    return finish();
  }

  void park(StepProgress step, String reason) {
    if (step.marks.add(StepProgress.Mark.PARKED)) {
      note(SagaDetails.Event.PARKED, step.name(), reason);
    }
  }

  /**
   * Gives up on a step without an operator. A restored saga is parked instead, because its
   * compensation would leave the steps of the lost period in effect. A pivot's service knows the
   * outcome, and is asked as usual.
   */
  void giveUpOrPark(StepProgress step, UndoCause cause, String reason) {
    if (saga.isRestored() && !step.isRunningPivot()) {
      park(
          step,
          reason
              + ". The saga may have continued before the store went back. Start the step's"
              + " service and retry, or turn back if no later step has run");
    } else {
      giveUp(step, cause, reason);
    }
  }

  /**
   * Extends a time limit so that services have time to reply after the broker starts, and clients
   * have time to prove a rewind.
   */
  private void allowForOutage(StepProgress step, long servingSinceMs) {
    long earliestMs = servingSinceMs + Math.min(step.limitMs(), MAX_GRACE_MS);
    if (step.hasTimeLimit() && step.deadlineMs() < earliestMs) {
      step.sinceMs = earliestMs - step.limitMs();
      changed = true;
    }
  }

  /**
   * Gives up on a step that has a time limit, and starts compensating the saga. A pivot that does
   * not reply is never treated as refused; its service instead gets a settle command, which asks
   * for the step's final outcome.
   */
  void giveUp(StepProgress step, UndoCause cause, String reason) {
    saga.undo.recordCause(cause);
    if (step.isRunningPivot()) {
      request(step, StepAction.SETTLE);
    } else {
      turnBack(step, reason, false);
    }
  }

  /**
   * Starts compensating the saga. Every step whose command was sent is undone, whether or not it
   * has replied.
   *
   * @param undoComposing whether the steps that are being composed may have run before a rewind.
   *     Their undo is then sent once their commands are known
   */
  private void turnBack(StepProgress at, String reason, boolean undoComposing) {
    saga.phase = SagaInstance.Phase.UNDOING;
    saga.undo.begin(at.name(), reason);
    for (StepProgress step : saga.steps) {
      if (step.state == StepState.COMPOSING && !undoComposing) {
        step.transitionTo(StepState.WAITING);
      } else if (step.plan.stage() == at.plan.stage()
          && (step.isUndecided() || step.state == StepState.DONE)) {
        request(step, StepAction.UNDO);
      }
    }
  }

  /** Advances the saga as far as possible without another reply, and returns the effects. */
  Effects finish() {
    while (saga.isOpen() && saga.pendingSteps().isEmpty()) {
      saga.nextRechecks().forEach(this::recheckOrPark);
      if (saga.pendingSteps().isEmpty()) {
        advance();
      }
    }
    long dueMs =
        saga.steps.stream().mapToLong(StepProgress::dueMs).min().orElse(SagaInstance.NEVER);
    // Set a new timer only if it is earlier than the current one. A timer that fires too early
    // costs one read, which is cheaper than moving the timer at every step.
    long timerAtMs = dueMs < saga.wakeAtMs ? dueMs : SagaInstance.NEVER;
    saga.wakeAtMs = Math.min(saga.wakeAtMs, dueMs);
    return new Effects(saga, changed, newPayloads, messages, timerAtMs, conflicts, failures);
  }

  /** Java libraries up to 1.1.0 answer a recheck without a row by running the step again. */
  private void recheckOrPark(StepProgress step) {
    step.rechecked = true;
    if (!saga.mayHaveCleanedRows()) {
      request(step, StepAction.SETTLE);
      return;
    }
    step.transitionTo(StepState.SETTLING);
    park(
        step,
        "the step may have been undone before the store went back, and is so old that its row in"
            + " escrow_step may be cleaned. Retry if its service has cleaned no row since the"
            + " saga's start. Otherwise answer 'done' if the step is in effect, or 'refused'");
  }

  private void advance() {
    List<StepProgress> next =
        switch (saga.phase) {
          case DOING ->
              SagaInstance.firstStage(saga.steps, step -> step.state == StepState.WAITING);
          case CONFIRMING ->
              SagaInstance.firstStage(
                  saga.steps,
                  step ->
                      step.state == StepState.DONE
                          && step.has(StepProgress.Mark.WANTS_CONFIRMATION));
          default ->
              SagaInstance.firstStage(saga.steps.reversed(), step -> step.state == StepState.DONE);
        };
    for (StepProgress step : next) {
      request(
          step,
          switch (saga.phase) {
            case DOING -> step.plan.composed() ? StepAction.COMPOSE : saga.actionToRun(step);
            case CONFIRMING -> StepAction.CONFIRM;
            default -> StepAction.UNDO;
          });
    }
    if (next.isEmpty()) {
      endPhase();
    }
  }

  private void endPhase() {
    if (saga.phase == SagaInstance.Phase.DOING) {
      saga.phase = SagaInstance.Phase.CONFIRMING;
      return;
    }
    boolean complete = saga.phase == SagaInstance.Phase.CONFIRMING;
    saga.phase = complete ? SagaInstance.Phase.COMPLETE : SagaInstance.Phase.UNDONE;
    // Use the later time, so that a wall clock that was set back does not shorten the retention of
    // the ended saga and its key.
    saga.endedAtMs = Math.max(time.wallMs(), time.storeMs());
    note(complete ? SagaDetails.Event.COMPLETE : SagaDetails.Event.UNDONE, "", "");
    messages.add(SagaMessages.end(saga, this::payload));
  }

  Optional<String> payload(String key) {
    return Optional.ofNullable(newPayloads.get(key)).or(() -> stored.find(key));
  }

  private void request(StepProgress step, StepAction action) {
    step.transitionTo(action.pendingState);
    step.sinceMs = time.timerMs();
    send(step);
  }

  /** Sends the step's current command at once, even if the step is parked. */
  void sendAgain(StepProgress step) {
    if (step.marks.remove(StepProgress.Mark.PARKED)) {
      step.sinceMs = time.timerMs();
    }
    send(step);
  }

  /** Sends the command whose reply the step waits for. */
  void send(StepProgress step) {
    StepAction action = StepAction.pendingIn(step.state).orElseThrow();
    step.marks.remove(StepProgress.Mark.RESTING);
    step.endPending(time.timerMs());
    step.sendAtMs = time.timerMs() + RESEND_INTERVAL_MS;
    messages.add(SagaMessages.command(saga, step, action, this::payload));
    note(
        SagaDetails.Event.SENT,
        step.name(),
        step.isRechecking() ? "do, as a recheck after a rewind" : action.wireName());
  }

  void conflict(String step, String description) {
    conflicts.add(description);
    note(SagaDetails.Event.CONFLICT, step, description);
  }

  void note(SagaDetails.Event event, String step, String text) {
    saga.note(time.wallMs(), event, step, text);
    changed = true;
  }
}
