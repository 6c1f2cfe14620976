package io.escrowmq.broker.filter;

/**
 * The result of evaluating a condition against a message. Only {@link #TRUE} delivers the message.
 *
 * <p>{@link #UNKNOWN} is SQL's third truth value, and also the value of anything that is missing.
 * {@link #FAILED} means that two values could not be compared; it ends the evaluation, and the rest
 * of the expression is ignored (source: Apache RocketMQ 5.x, where an exception ends the evaluation
 * and the broker does not deliver the message).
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
