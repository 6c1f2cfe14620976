package io.escrowmq.spi.protocol.sagas;

/**
 * What an operator wants of a saga.
 *
 * @param step which one is answered by hand; empty for other wishes
 * @param answer JSON, for {@link Kind#DONE}; else empty
 */
public record SagaWish(Kind kind, String step, String answer) {
  /** The names are stored. */
  public enum Kind {
    /** Sends what waits for an answer again, at once. */
    RETRY,
    /** Takes a proposal back. */
    WITHDRAW,
    /** As if the time limit had passed. */
    TURN_BACK,
    /** Answers for a step that is being done or settled. */
    DONE,
    /** Answers for a pivot that is being settled. */
    REFUSED,
    /** Answers for a step that is being undone. */
    UNDONE,
    /** Answers for a step that is being confirmed. */
    CONFIRMED;

    /** Whether the four-eyes rule holds for it. */
    public boolean decides() {
      return this != RETRY && this != WITHDRAW;
    }

    /** Whether it names a step. */
    public boolean answers() {
      return decides() && this != TURN_BACK;
    }
  }

  /** One about the whole saga. */
  public static SagaWish of(Kind kind) {
    return new SagaWish(kind, "", "");
  }
}
