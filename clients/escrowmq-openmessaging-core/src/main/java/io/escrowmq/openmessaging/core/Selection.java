package io.escrowmq.openmessaging.core;

/**
 * The filter that selects a consumer's messages.
 * @param isCondition whether the expression is an SQL condition on properties; otherwise it is a tag expression such as {@code "a || b"} or {@code "*"}
 */
public record Selection(boolean isCondition, String expression) {

  /**
   * Selects every message.
   */
  public static final Selection ALL = tags("*");

  /**
   * Selects messages that have one of these tags.
   */
  public static Selection tags(String expression) {
    return new Selection(false, expression);
  }

  /**
   * Selects messages whose properties satisfy an SQL condition.
   */
  public static Selection sql(String condition) {
    return new Selection(true, condition);
  }

  /**
   * Converts this filter to the light client's type.
   */
  public io.escrowmq.light.internal.Selection of(String topic) {
    return isCondition
        ? io.escrowmq.light.internal.Selection.where(topic, expression)
        : io.escrowmq.light.internal.Selection.tags(topic, expression);
  }
}
