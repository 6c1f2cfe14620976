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
 * The saga state machine: applies one event, timer or operator action to a saga. An instance changes the saga in memory and collects the effects that must be written with it in one batch. Every event may be duplicated, late or out of order.
 */
public final class Turn {
  private static final long FIRST_PAUSE_MS = 1_000;
  private static final long LONGEST_PAUSE_MS = Duration.ofMinutes(5).toMillis();
  private static final int MOST_DOUBLINGS = 20;
  private static final long LONGEST_GRACE_MS = Duration.ofHours(1).toMillis();

  /**
   * The time after which an unanswered command is sent again. Shorter than the time after which retention deletes an unread command.
   */
  private static final long SILENCE_MS = Duration.ofDays(1).toMillis();

  final Saga saga;
  final long nowMs;
  private final Payloads stored;
  private final Map<String, String> kept = new LinkedHashMap<>();
  private final List<Letters.Letter> letters = new ArrayList<>();
  private final List<String> conflicts = new ArrayList<>();
  private int failures;
  private boolean changed;

  /**
   * The effects that must be written.
   * @param changed false if the saga is unchanged
   * @param payloads the new payloads by key
   * @param timerAtMs when {@link #tick} must be called; {@link Saga#NEVER} if an earlier timer is already set
   * @param conflicts descriptions of conflicts, for operators
   * @param failures the number of step failures
   */
  public record Effects(
      Saga saga,
      boolean changed,
      Map<String, String> payloads,
      List<Letters.Letter> letters,
      long timerAtMs,
      List<String> conflicts,
      int failures) {}

  /**
   * Creates a state machine that has no effects yet.
   */
  public Turn(Saga saga, Payloads stored, long nowMs) {
    this.saga = saga;
    this.stored = stored;
    this.nowMs = nowMs;
  }

  /**
   * Starts a new saga.
   * @param secret an unguessable value that is unique to this saga
   */
  public static Effects start(Event.Start start, String id, String secret, long nowMs) {
    List<Step> steps = new ArrayList<>();
    Map<String, String> payloads = new LinkedHashMap<>();
    for (StepPlan plan : start.steps()) {
      String command = start.commands().get(plan.name());
      if (command != null) {
        payloads.put(Payloads.command(id, steps.size()), command);
      }
      steps.add(
          new Step(
              steps.size(),
              plan,
              command != null || plan.composed() ? StepState.WAITING : StepState.LEFT_OUT));
    }
    if (start.composes()) {
      payloads.put(Payloads.input(id), start.input());
    }
    Saga saga =
        new Saga(
            new Saga.Origin(id, start.saga(), start.key(), secret, start.digest(), nowMs), steps);
    Turn turn = new Turn(saga, _ -> Optional.empty(), nowMs);
    turn.kept.putAll(payloads);
    turn.note(SagaDetails.Event.STARTED, "", "");
    return turn.finish();
  }

  /**
   * Handles another start with this saga's name and key. The start has no effect, but is recorded as a conflict if it differs from the first.
   */
  public Effects startAgain(Event.Start start) {
    if (!start.digest().equals(saga.origin.digest()) && !saga.contradicted) {
      saga.contradicted = true;
      conflict("", "it was started again with other commands, which were not sent");
    }
    return finish();
  }

  /**
   * Handles a service's reply, whose token {@link Token#isOf belongs to} this saga.
   */
  public Effects answer(Event.Answer answer) {
    Step step = saga.steps.get(answer.token().step());
    Action action = answer.token().action();
    if (answer.result() == Event.Result.FAILED) {
      failed(step, action, answer.text());
    } else if (action == Action.DO || action == Action.SETTLE) {
      decided(step, answer);
    } else if (step.state == action.meanwhile) {
      followed(step, action, answer);
    }
    return finish();
  }

  private void decided(Step step, Event.Answer answer) {
    boolean done = answer.result() == Event.Result.DONE;
    if (!step.isUndecided()) {
      late(step, done, answer.followUp());
    } else if (done) {
      step.marks.add(Step.Mark.ANSWERED);
      if (answer.followUp()) {
        step.marks.add(Step.Mark.WANTS_CONFIRMATION);
      }
      done(step, answer.text());
    } else if (step.mayRefuse()) {
      refused(step, answer.text(), answer.followUp());
    } else {
      failed(step, Action.DO, "refused after the pivot: " + answer.text());
    }
  }

  /**
   * Handles a late reply. Most are duplicates, or were overtaken by an undo that covers them.
   */
  private void late(Step step, boolean done, boolean wantsConfirmation) {
    boolean assumed = step.has(Step.Mark.BY_HAND) && !step.has(Step.Mark.ANSWERED);
    boolean contradicts =
        switch (step.state) {
          case REFUSED -> done;
          case DONE -> assumed && (!done || wantsConfirmation);
          case UNDONE -> assumed && done;
          default -> false;
        };
    if (contradicts && step.marks.add(Step.Mark.CONTRADICTED)) {
      String said = wantsConfirmation ? "done, to be confirmed" : "done";
      conflict(
          step.name(),
          "step %s counts as %s, and its service says: %s"
              .formatted(
                  step.name(),
                  step.state.name().toLowerCase(Locale.ROOT),
                  done ? said : "refused"));
    }
  }

  /**
   * Handles the awaited reply to a compose, confirm or undo command.
   */
  private void followed(Step step, Action action, Event.Answer answer) {
    boolean done = answer.result() == Event.Result.DONE;
    if (action != Action.COMPOSE && done) {
      closed(step);
    } else if (done) {
      composed(step, answer);
    } else if (action == Action.COMPOSE && step.mayRefuse()) {
      refused(step, answer.text(), false);
    } else {
      failed(step, action, "refused what cannot be refused: " + answer.text());
    }
  }

  private void composed(Step step, Event.Answer answer) {
    if (!answer.step().equals(step.name())) { // the sender's permission was checked for that name
      failed(step, Action.COMPOSE, "the answer names the step " + answer.step());
    } else if (answer.text().equals("null")) {
      step.become(StepState.LEFT_OUT);
      note(SagaDetails.Event.LEFT_OUT, step.name(), "");
    } else {
      kept.put(Payloads.command(saga.id(), step.number), answer.text());
      note(SagaDetails.Event.COMPOSED, step.name(), "");
      step.sinceMs = step.hasTimeLimit() ? step.sinceMs : nowMs;
      step.become(StepState.DOING);
      send(step);
    }
  }

  void done(Step step, String answer) {
    kept.put(Payloads.answer(saga.id(), step.number), answer);
    step.become(StepState.DONE);
    note(SagaDetails.Event.DONE, step.name(), "");
  }

  /**
   * Records that the step was confirmed or undone, as requested.
   */
  void closed(Step step) {
    boolean undone = step.state == StepState.UNDOING;
    step.become(undone ? StepState.UNDONE : StepState.CONFIRMED);
    note(undone ? SagaDetails.Event.STEP_UNDONE : SagaDetails.Event.CONFIRMED, step.name(), "");
  }

  void refused(Step step, String reason, boolean wantsUndo) {
    note(SagaDetails.Event.REFUSED, step.name(), reason);
    if (!wantsUndo) {
      step.become(StepState.REFUSED);
    }
    turnBack(step, reason);
  }

  private void failed(Step step, Action action, String reason) {
    if (step.state == action.meanwhile && step.marks.add(Step.Mark.RESTING)) {
      step.sendAtMs =
          nowMs
              + Math.min(
                  LONGEST_PAUSE_MS, FIRST_PAUSE_MS << Math.min(step.failures, MOST_DOUBLINGS));
      step.failures++;
      failures++;
      note(SagaDetails.Event.FAILED, step.name(), reason);
    }
  }

  /**
   * Handles a due timer of the saga, which may be obsolete.
   * @param servingSinceMs when this broker started serving
   */
  public Effects tick(long servingSinceMs) {
    if (saga.isOpen() && saga.wakeAtMs <= nowMs) {
      saga.wakeAtMs = Saga.NEVER;
      changed = true;
    }
    for (Step step : saga.asked()) {
      allowForOutage(step, servingSinceMs);
      if (step.dueMs() > nowMs) {
        continue;
      }
      if (nowMs < step.patienceEndsMs()) {
        send(step);
      } else if (step.hasTimeLimit()) {
        note(SagaDetails.Event.EXPIRED, step.name(), "");
        giveUp(step, "not done within its time limit");
      } else {
        step.marks.add(Step.Mark.PARKED);
        note(SagaDetails.Event.PARKED, step.name(), "");
      }
    }
    return finish();
  }

  /**
   * Extends a time limit so that services have time to reply after the broker starts. The store may be a backup of a saga that has since advanced, and undoing only the steps that the backup knows would leave the later steps in effect.
   */
  private void allowForOutage(Step step, long servingSinceMs) {
    long earliestMs = servingSinceMs + Math.min(step.plan.withinMs(), LONGEST_GRACE_MS);
    if (step.hasTimeLimit() && step.patienceEndsMs() < earliestMs) {
      step.sinceMs = earliestMs - step.plan.withinMs();
      changed = true;
    }
  }

  /**
   * Gives up on a step that has a time limit. A pivot that does not reply is never treated as refused; it is asked to settle.
   */
  void giveUp(Step step, String reason) {
    if (step.plan.place() == StepPlan.Place.PIVOT && step.state == StepState.DOING) {
      ask(step, Action.SETTLE);
    } else {
      turnBack(step, reason);
    }
  }

  /**
   * Turns the saga back. Every step whose command was sent is undone, whether or not it has replied.
   */
  private void turnBack(Step at, String reason) {
    saga.phase = Saga.Phase.UNDOING;
    saga.causeStep = at.name();
    saga.cause = Saga.cut(reason);
    for (Step step : saga.steps) {
      if (step.state == StepState.COMPOSING) {
        step.become(StepState.WAITING);
      } else if (step.plan.stage() == at.plan.stage()
          && (step.isUndecided() || step.state == StepState.DONE)) {
        ask(step, Action.UNDO);
      }
    }
  }

  /**
   * Advances the saga as far as possible without another reply, and returns the effects.
   */
  Effects finish() {
    while (saga.isOpen() && saga.asked().isEmpty()) {
      advance();
    }
    long dueMs = saga.steps.stream().mapToLong(Step::dueMs).min().orElse(Saga.NEVER);
    // A timer that fires too early costs one read, whereas moving it with every step would cost
    // more.
    long timerAtMs = dueMs < saga.wakeAtMs ? dueMs : Saga.NEVER;
    saga.wakeAtMs = Math.min(saga.wakeAtMs, dueMs);
    return new Effects(saga, changed, kept, letters, timerAtMs, conflicts, failures);
  }

  private void advance() {
    List<Step> next =
        switch (saga.phase) {
          case DOING -> firstStage(saga.steps, step -> step.state == StepState.WAITING);
          case CONFIRMING ->
              firstStage(
                  saga.steps,
                  step -> step.state == StepState.DONE && step.has(Step.Mark.WANTS_CONFIRMATION));
          default -> firstStage(saga.steps.reversed(), step -> step.state == StepState.DONE);
        };
    for (Step step : next) {
      ask(
          step,
          switch (saga.phase) {
            case DOING -> step.plan.composed() ? Action.COMPOSE : Action.DO;
            case CONFIRMING -> Action.CONFIRM;
            default -> Action.UNDO;
          });
    }
    if (next.isEmpty()) {
      endPhase();
    }
  }

  private static List<Step> firstStage(List<Step> steps, Predicate<Step> wanted) {
    List<Step> all = steps.stream().filter(wanted).toList();
    return all.stream().filter(step -> step.plan.stage() == all.getFirst().plan.stage()).toList();
  }

  private void endPhase() {
    if (saga.phase == Saga.Phase.DOING) {
      saga.phase = Saga.Phase.CONFIRMING;
      return;
    }
    boolean complete = saga.phase == Saga.Phase.CONFIRMING;
    saga.phase = complete ? Saga.Phase.COMPLETE : Saga.Phase.UNDONE;
    saga.endedAtMs = nowMs;
    note(complete ? SagaDetails.Event.COMPLETE : SagaDetails.Event.UNDONE, "", "");
    letters.add(Letters.end(saga));
  }

  private void ask(Step step, Action action) {
    step.become(action.meanwhile);
    step.sinceMs = nowMs;
    send(step);
  }

  /**
   * Sends the command whose reply the step waits for.
   */
  void send(Step step) {
    Action action = Action.during(step.state).orElseThrow();
    step.marks.remove(Step.Mark.RESTING);
    step.sendAtMs = nowMs + SILENCE_MS;
    letters.add(
        Letters.command(
            saga,
            step,
            action,
            key -> Optional.ofNullable(kept.get(key)).or(() -> stored.find(key))));
    note(SagaDetails.Event.SENT, step.name(), action.word());
  }

  private void conflict(String step, String what) {
    conflicts.add(what);
    note(SagaDetails.Event.CONFLICT, step, what);
  }

  void note(SagaDetails.Event event, String step, String text) {
    saga.note(nowMs, event, step, text);
    changed = true;
  }
}
