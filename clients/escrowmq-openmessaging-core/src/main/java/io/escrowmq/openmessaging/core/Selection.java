package io.escrowmq.openmessaging.core;

/**
 * Which messages of a queue a consumer wants.
 *
 * @param isCondition whether it is one on properties, in SQL; else it is {@code "a || b"} or {@code
 *     "*"}
 */
public record Selection(boolean isCondition, String expression) {

  /** Every message. */
  public static final Selection ALL = tags("*");

  /** Those with one of these tags. */
  public static Selection tags(String expression) {
    return new Selection(false, expression);
  }

  /** Those whose properties meet a condition. */
  public static Selection sql(String condition) {
    return new Selection(true, condition);
  }

  /** The same for the client. */
  public io.escrowmq.light.internal.Selection of(String topic) {
    return isCondition
        ? io.escrowmq.light.internal.Selection.where(topic, expression)
        : io.escrowmq.light.internal.Selection.tags(topic, expression);
  }
}
