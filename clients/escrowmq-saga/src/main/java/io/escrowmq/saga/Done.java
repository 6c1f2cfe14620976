package io.escrowmq.saga;

import io.escrowmq.light.internal.Json;
import java.util.List;

/** What earlier steps of a saga have answered. Immutable. */
public final class Done {
  private final Members answers;
  private final List<String> tooLarge;
  private final Payloads payloads;

  Done(Members request, Payloads payloads) {
    this.answers = Members.of(request.json("answers"));
    this.tooLarge = Json.parse(request.json("tooLarge")).items().stream().map(Json::text).toList();
    this.payloads = payloads;
  }

  /** False for a step that was left out, comes later or runs beside this one. */
  public boolean has(String step) {
    return answers.has(step) || tooLarge.contains(step);
  }

  /**
   * The answer of a step.
   *
   * @throws IllegalStateException if there is none, or it is null
   */
  public <A> A get(String step, Class<A> type) {
    if (tooLarge.contains(step)) {
      throw new IllegalStateException(
          "the answer of "
              + step
              + " is not passed on: with those before it, it has more than 512 KiB");
    }
    Object answer =
        answers.has(step) ? payloads.read("the answer of " + step, answers.json(step), type) : null;
    if (answer == null) {
      throw new IllegalStateException(
          "step " + step + " has answered nothing; those that are done: " + answers.raw().keySet());
    }
    return Types.cast(answer);
  }
}
