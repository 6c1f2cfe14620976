package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Applies an operator's action to a saga.
 * @param secondWithin how long a proposal waits for a second operator; empty if one operator is enough
 */
public record Steering(Turn turn, Optional<Duration> secondWithin) {
  private static final int LONGEST_ANSWER = 8_192;

  /**
   * The result of an action.
   * @param effects empty if the action was rejected, in which case the saga is unchanged
   */
  public record Steered(SagaDesk.Verdict verdict, Optional<Turn.Effects> effects) {}

  /**
   * Applies, proposes or rejects an action that has passed {@link #checked}.
   */
  public Steered steer(SagaWish wish, String operator, String reason) {
    Optional<SagaDesk.Verdict.Refused> refusal = refusal(wish).or(() -> objection(wish, operator));
    if (refusal.isPresent()) {
      return new Steered(refusal.get(), Optional.empty());
    }
    String by = "%s by %s: %s".formatted(words(wish), operator, reason);
    if (wish.kind().decides() && secondWithin.isPresent() && proposal().isEmpty()) {
      SagaDetails.Proposal proposal =
          new SagaDetails.Proposal(
              wish, operator, reason, turn.nowMs, turn.nowMs + secondWithin.get().toMillis());
      turn.saga.proposal = proposal;
      turn.note(SagaDetails.Event.PROPOSED, wish.step(), by);
      return new Steered(new SagaDesk.Verdict.Proposed(proposal), Optional.of(turn.finish()));
    }
    turn.note(SagaDetails.Event.BY_HAND, wish.step(), by);
    apply(wish, reason);
    Turn.Effects effects = turn.finish();
    return new Steered(new SagaDesk.Verdict.Applied(turn.saga.status()), Optional.of(effects));
  }

  /**
   * Validates an action, and returns the normalized form that is compared and stored.
   * @throws IllegalArgumentException if the action is invalid
   */
  public static SagaWish checked(SagaWish wish) {
    if (wish.kind().answers() == wish.step().isEmpty()) {
      throw new IllegalArgumentException("an answer by hand names its step, and nothing else does");
    }
    boolean done = wish.kind() == SagaWish.Kind.DONE;
    if (done == wish.answer().isEmpty() || wish.answer().length() > LONGEST_ANSWER) {
      throw new IllegalArgumentException(
          "'done' needs an answer of up to "
              + LONGEST_ANSWER
              + " characters of JSON, which may be null; no other action has one");
    }
    return done
        ? new SagaWish(wish.kind(), wish.step(), EventReader.answerByHand(wish.answer()))
        : wish;
  }

  /**
   * Returns the pending proposal if it still applies to the saga.
   */
  private Optional<SagaDetails.Proposal> proposal() {
    return turn.saga.proposalAt(turn.nowMs).filter(it -> refusal(it.wish()).isEmpty());
  }

  private Optional<SagaDesk.Verdict.Refused> refusal(SagaWish wish) {
    if (!turn.saga.isOpen()) {
      return refused("the saga has ended", "An end is never reversed.");
    }
    return switch (wish.kind()) {
      case RETRY -> Optional.empty();
      case WITHDRAW ->
          turn.saga.proposalAt(turn.nowMs).isPresent()
              ? Optional.empty()
              : refused("nothing is proposed about the saga", "Check the saga's state again.");
      case TURN_BACK ->
          turn.saga.asked().getFirst().hasTimeLimit()
              ? Optional.empty()
              : refused(
                  "the saga is already turning back, waits for the final reply of its" + " pivot, or can no longer turn back",
                  "Retry the saga, or answer for its step manually.");
      case DONE, REFUSED, UNDONE, CONFIRMED ->
          step(wish).isPresent()
              ? Optional.empty()
              : refused(
                  "the saga does not wait for that answer; its steps: " + states(),
                  "'done' fits a step that is doing or settling, 'refused' one that is settling, 'undone' one that is undoing, 'confirmed' one that is confirming.");
    };
  }

  private String states() {
    return turn.saga.steps.stream()
        .map(it -> it.name() + " " + it.state.name().toLowerCase(Locale.ROOT))
        .collect(Collectors.joining(", "));
  }

  private Optional<Step> step(SagaWish wish) {
    return turn.saga.steps.stream()
        .filter(step -> step.name().equals(wish.step()))
        .filter(step ->
            switch (wish.kind()) {
              case DONE -> step.isUndecided();
              case REFUSED -> step.state == StepState.SETTLING;
              case UNDONE -> step.state == StepState.UNDOING;
              default -> step.state == StepState.CONFIRMING;
            })
        .findFirst();
  }

  /**
   * Returns the rejection that the four-eyes rule requires, if any.
   */
  private Optional<SagaDesk.Verdict.Refused> objection(SagaWish wish, String operator) {
    SagaDetails.Proposal first = proposal().orElse(null);
    if (first == null || secondWithin.isEmpty() || !wish.kind().decides()) {
      return Optional.empty();
    }
    if (!first.wish().equals(wish)) {
      return refused(
          first.operator()
              + " proposed something else: "
              + (words(first.wish()) + " " + first.wish().answer()).strip(),
          "Request exactly the same action, or withdraw that proposal first.");
    }
    return first.operator().equals(operator)
        ? refused(
            operator + " proposed this already; a second operator must confirm it",
            "Another operator must request the same action before "
                + Instant.ofEpochMilli(first.untilMs())
                + ".")
        : Optional.empty();
  }

  private void apply(SagaWish wish, String reason) {
    if (wish.kind() != SagaWish.Kind.RETRY) {
      turn.saga.proposal = null;
    }
    switch (wish.kind()) {
      case WITHDRAW -> {}
      case RETRY -> turn.saga.asked().forEach(this::retry);
      case TURN_BACK ->
          turn.giveUp(turn.saga.asked().getFirst(), "turned back by an operator: " + reason);
      case DONE -> turn.done(byHand(wish), wish.answer());
      case REFUSED -> turn.refused(byHand(wish), "refused by an operator: " + reason, false);
      case UNDONE, CONFIRMED -> turn.closed(byHand(wish));
    }
  }

  private Step byHand(SagaWish wish) {
    Step step = step(wish).orElseThrow();
    step.marks.add(Step.Mark.BY_HAND);
    return step;
  }

  private void retry(Step step) {
    if (step.marks.remove(Step.Mark.PARKED)) {
      step.sinceMs = turn.nowMs;
    }
    turn.send(step);
  }

  private static String words(SagaWish wish) {
    return (wish.step() + " " + wish.kind().name().toLowerCase(Locale.ROOT).replace('_', ' '))
        .strip();
  }

  private static Optional<SagaDesk.Verdict.Refused> refused(String why, String remedy) {
    return Optional.of(new SagaDesk.Verdict.Refused(why, remedy));
  }
}
