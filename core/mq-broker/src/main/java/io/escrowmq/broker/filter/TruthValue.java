package io.escrowmq.broker.filter;

/**
 * The result of evaluating a condition against a message. Only {@link #TRUE} delivers the message.
 *
 * <p>{@link #UNKNOWN} is SQL's third truth value, and also the value of anything that is missing.
 * {@link #FAILED} means that the result depends on a value that is not a readable number.
 */
enum TruthValue implements FilterValue {
  TRUE,
  FALSE,
  UNKNOWN,
  FAILED;

  static TruthValue of(boolean value) {
    return value ? TRUE : FALSE;
  }

  TruthValue negated() {
    return switch (this) {
      case TRUE -> FALSE;
      case FALSE -> TRUE;
      case UNKNOWN, FAILED -> this;
    };
  }
}
