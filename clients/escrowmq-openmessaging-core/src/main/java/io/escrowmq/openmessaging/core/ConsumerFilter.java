package io.escrowmq.openmessaging.core;

/**
 * The filter that selects a consumer's messages.
 *
 * @param isCondition whether the expression is an SQL condition on properties; otherwise it is a
 *     tag expression such as {@code "a || b"} or {@code "*"}
 */
public record ConsumerFilter(boolean isCondition, String expression) {

  /** Selects every message. */
  public static final ConsumerFilter ALL = tags("*");

  /** Selects messages that have one of these tags. */
  public static ConsumerFilter tags(String expression) {
    return new ConsumerFilter(false, expression);
  }

  /** Selects messages whose properties satisfy an SQL condition. */
  public static ConsumerFilter sql(String condition) {
    return new ConsumerFilter(true, condition);
  }

  /** Converts this filter to the light client's type. */
  public io.escrowmq.light.internal.SubscriptionFilter of(String topic) {
    return isCondition
        ? io.escrowmq.light.internal.SubscriptionFilter.where(topic, expression)
        : io.escrowmq.light.internal.SubscriptionFilter.tags(topic, expression);
  }
}
