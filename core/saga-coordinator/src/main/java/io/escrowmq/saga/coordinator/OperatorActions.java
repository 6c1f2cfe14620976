package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import io.escrowmq.spi.protocol.security.ExternalNames;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Applies an operator's action to a saga.
 *
 * @param confirmationWindow how long a proposal waits for a second operator; empty if one operator
 *     is enough
 */
public record OperatorActions(
    SagaStateMachine stateMachine, Optional<Duration> confirmationWindow) {
  private static final int MAX_ANSWER_LENGTH = 8_192;

  /**
   * The result of an action.
   *
   * @param effects empty if the action was rejected, in which case the saga is unchanged
   */
  public record ActionResult(
      SagaDesk.Verdict verdict, Optional<SagaStateMachine.Effects> effects) {}

  /**
   * Applies or rejects an action that has passed {@link #validated}. An action that needs a second
   * operator is first only stored as a proposal.
   */
  public ActionResult execute(SagaWish action, String operator, String reason) {
    Optional<SagaDesk.Verdict.Refused> refusal =
        refusal(action).or(() -> fourEyesRejection(action, operator));
    if (refusal.isPresent()) {
      return new ActionResult(refusal.get(), Optional.empty());
    }
    String description = "%s by %s: %s".formatted(describe(action), operator, reason);
    if (action.kind().decides() && confirmationWindow.isPresent() && proposal().isEmpty()) {
      SagaDetails.Proposal proposal =
          new SagaDetails.Proposal(
              action,
              operator,
              reason,
              stateMachine.time.wallMs(),
              stateMachine.time.wallMs() + confirmationWindow.get().toMillis());
      stateMachine.saga.proposal = proposal;
      stateMachine.note(SagaDetails.Event.PROPOSED, action.step(), description);
      return new ActionResult(
          new SagaDesk.Verdict.Proposed(proposal), Optional.of(stateMachine.finish()));
    }
    stateMachine.note(SagaDetails.Event.BY_HAND, action.step(), description);
    apply(action, reason);
    SagaStateMachine.Effects effects = stateMachine.finish();
    return new ActionResult(
        new SagaDesk.Verdict.Applied(stateMachine.saga.status()), Optional.of(effects));
  }

  /**
   * Validates an action, and returns the normalized form that is compared and stored.
   *
   * @throws IllegalArgumentException if the action is invalid
   */
  public static SagaWish validated(SagaWish action) {
    if (action.kind().answers() == action.step().isEmpty()) {
      throw new IllegalArgumentException(
          "a manual answer must name its step, and other actions must not");
    }
    boolean done = action.kind() == SagaWish.Kind.DONE;
    if (done == action.answer().isEmpty() || action.answer().length() > MAX_ANSWER_LENGTH) {
      throw new IllegalArgumentException(
          "'done' needs an answer of up to "
              + MAX_ANSWER_LENGTH
              + " characters of JSON, which may be null; other actions must not have an answer");
    }
    return done
        ? new SagaWish(action.kind(), action.step(), SagaMessageParser.manualReply(action.answer()))
        : action;
  }

  /** Returns the pending proposal if it still applies to the saga. */
  private Optional<SagaDetails.Proposal> proposal() {
    return stateMachine
        .saga
        .proposalAt(stateMachine.time.wallMs())
        .filter(it -> refusal(it.wish()).isEmpty());
  }

  private Optional<SagaDesk.Verdict.Refused> refusal(SagaWish action) {
    if (!stateMachine.saga.isOpen()) {
      return refused("the saga has ended", "A saga that has ended cannot be changed.");
    }
    return switch (action.kind()) {
      case RETRY -> Optional.empty();
      case WITHDRAW ->
          stateMachine.saga.proposalAt(stateMachine.time.wallMs()).isPresent()
              ? Optional.empty()
              : refused("the saga has no pending proposal", "Check the saga's state again.");
      case TURN_BACK ->
          stateMachine.saga.pendingSteps().getFirst().hasTimeLimit()
              ? Optional.empty()
              : refused(
                  "the saga is already turning back, is waiting for the final reply of its"
                      + " pivot, or can no longer turn back",
                  "Retry the saga, or answer for its step manually.");
      case DONE, REFUSED, UNDONE, CONFIRMED ->
          step(action).isPresent()
              ? Optional.empty()
              : refused(
                  "the saga is not waiting for that answer; the states of its steps are: "
                      + states(),
                  "Use 'done' for a step in the state doing or settling, 'refused' for"
                      + " settling, 'undone' for undoing, and 'confirmed' for confirming.");
    };
  }

  private String states() {
    return stateMachine.saga.steps.stream()
        .map(it -> it.name() + " " + it.state.name().toLowerCase(Locale.ROOT))
        .collect(Collectors.joining(", "));
  }

  private Optional<StepProgress> step(SagaWish action) {
    return stateMachine.saga.steps.stream()
        .filter(step -> step.name().equals(action.step()))
        .filter(step ->
            switch (action.kind()) {
              case DONE -> step.isUndecided();
              case REFUSED ->
                  step.state == StepState.SETTLING && !stateMachine.saga.hasPassedPivot();
              case UNDONE -> step.state == StepState.UNDOING;
              default -> step.state == StepState.CONFIRMING;
            })
        .findFirst();
  }

  /**
   * Applies the rule that a second operator must confirm a decision. Rejects an action that differs
   * from the pending proposal, or that comes from the proposer.
   */
  private Optional<SagaDesk.Verdict.Refused> fourEyesRejection(SagaWish action, String operator) {
    SagaDetails.Proposal first = proposal().orElse(null);
    if (first == null || confirmationWindow.isEmpty() || !action.kind().decides()) {
      return Optional.empty();
    }
    if (!first.wish().equals(action)) {
      return refused(
          first.operator()
              + " proposed a different action: "
              + (describe(first.wish()) + " " + first.wish().answer()).strip(),
          "Request exactly the same action, or withdraw that proposal first.");
    }
    return ExternalNames.mayBeSamePerson(first.operator(), operator)
        ? refused(
            operator + " proposed this already; a second operator must confirm it",
            "Another operator must request the same action before "
                + Instant.ofEpochMilli(first.untilMs())
                + ".")
        : Optional.empty();
  }

  private void apply(SagaWish action, String reason) {
    if (action.kind() != SagaWish.Kind.RETRY) {
      stateMachine.saga.proposal = null;
    }
    switch (action.kind()) {
      case WITHDRAW -> {}
      case RETRY -> stateMachine.saga.pendingSteps().forEach(stateMachine::sendAgain);
      case TURN_BACK ->
          stateMachine.giveUp(
              stateMachine.saga.pendingSteps().getFirst(),
              UndoCause.CANCELLED,
              UndoCause.OPERATOR_PREFIX + reason);
      case DONE -> stateMachine.done(markManual(action), action.answer());
      case REFUSED ->
          stateMachine.refused(markManual(action), "refused by an operator: " + reason, false);
      case UNDONE, CONFIRMED -> stateMachine.confirmedOrUndone(markManual(action));
    }
  }

  private StepProgress markManual(SagaWish action) {
    StepProgress step = step(action).orElseThrow();
    step.marks.add(StepProgress.Mark.BY_HAND);
    return step;
  }

  private static String describe(SagaWish action) {
    return (action.step() + " " + action.kind().name().toLowerCase(Locale.ROOT).replace('_', ' '))
        .strip();
  }

  private static Optional<SagaDesk.Verdict.Refused> refused(String reason, String remedy) {
    return Optional.of(new SagaDesk.Verdict.Refused(reason, remedy));
  }
}
