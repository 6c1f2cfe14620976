package io.escrowmq.saga;

import java.util.List;

/**
 * The results (answers) of a saga's completed steps. A function that builds a step's command gets
 * those of the earlier steps, and {@link EscrowSagas#answers} returns those of all steps.
 * Immutable.
 */
public final class Done {
  private final JsonMembers answers;
  private final List<String> tooLarge;
  private final PayloadCodec payloadCodec;

  Done(JsonMembers request, PayloadCodec payloadCodec) {
    this(SagaEnd.detailsOf(request), payloadCodec);
  }

  Done(SagaEnd.Details details, PayloadCodec payloadCodec) {
    this.answers = new JsonMembers(details.answers());
    this.tooLarge = details.tooLarge();
    this.payloadCodec = payloadCodec;
  }

  /**
   * Whether the step has an answer. False for a step that was left out, comes later or runs in
   * parallel with the step whose command is being built.
   */
  public boolean has(String step) {
    return answers.has(step) || tooLarge.contains(step);
  }

  /**
   * Returns the answer of a step.
   *
   * @throws IllegalStateException if there is no answer, the answer is null, or it was too large to
   *     pass on
   */
  public <A> A get(String step, Class<A> type) {
    if (tooLarge.contains(step)) {
      throw new IllegalStateException(
          "the answer of "
              + step
              + " is not available: together with the earlier answers, it exceeds 512 KiB");
    }
    Object answer =
        answers.has(step)
            ? payloadCodec.read("the answer of " + step, answers.json(step), type)
            : null;
    if (answer == null) {
      String hint =
          answers.raw().isEmpty()
              ? ". The end of a saga has answers only if the server and the application that"
                  + " started the saga support them"
              : "";
      throw new IllegalStateException(
          "step "
              + step
              + " has no answer; the completed steps are "
              + answers.raw().keySet()
              + hint);
    }
    return UncheckedCasts.cast(answer);
  }
}
