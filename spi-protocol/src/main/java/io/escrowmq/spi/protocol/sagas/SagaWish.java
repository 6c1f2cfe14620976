package io.escrowmq.spi.protocol.sagas;

import io.escrowmq.spi.storage.Internal;

/**
 * An operator's manual action on a saga: a retry, a forced compensation, or a reply on behalf of a
 * step.
 *
 * @param step the step that is answered manually; empty for other actions
 * @param answer the JSON reply for {@link Kind#DONE}; otherwise empty
 */
@Internal
public record SagaWish(Kind kind, String step, String answer) {
  /** The kind of action. The names are stored. */
  public enum Kind {
    /** Immediately resends the requests that are waiting for a reply. */
    RETRY,
    /** Withdraws an action that is waiting for approval by a second operator. */
    WITHDRAW,
    /** Starts the compensation, as if the saga's time limit had expired. */
    TURN_BACK,
    /**
     * Reports success on behalf of a step that is {@link StepState#DOING} or {@link
     * StepState#SETTLING}.
     */
    DONE,
    /** Reports a refusal on behalf of a pivot step that is {@link StepState#SETTLING}. */
    REFUSED,
    /** Replies on behalf of a step that is being undone. */
    UNDONE,
    /** Replies on behalf of a step that is being confirmed. */
    CONFIRMED;

    /**
     * Whether this action affects the saga's outcome, and so needs a second operator under the
     * four-eyes rule.
     */
    public boolean decides() {
      return this != RETRY && this != WITHDRAW;
    }

    /** Whether this action names a step. */
    public boolean answers() {
      return decides() && this != TURN_BACK;
    }
  }

  /** Creates an action on the whole saga. */
  public static SagaWish of(Kind kind) {
    return new SagaWish(kind, "", "");
  }
}
