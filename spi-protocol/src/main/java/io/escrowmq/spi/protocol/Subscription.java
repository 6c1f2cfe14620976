package io.escrowmq.spi.protocol;

/**
 * A consumer group's subscription to a topic.
 *
 * @param expressionType {@link #TAG}, {@link #SQL92} or any other type that a client requests
 * @param expression for TAG, {@code *} or tags separated by {@code ||}; for SQL92, a condition on
 *     the message's properties, such as {@code a > 5 AND b = 'x'}
 * @param version the time at which the client subscribed, in milliseconds
 */
public record Subscription(String topic, String expressionType, String expression, long version) {

  /** The expression type of tag filters and of unfiltered subscriptions. */
  public static final String TAG = "TAG";

  /** The expression type of conditions over properties. */
  public static final String SQL92 = "SQL92";

  /** The expression type of filters that consist of client code. Always rejected. */
  public static final String CLASS_FILTER = "CLASS_FILTER";

  /** The expression that matches every message. */
  public static final String ALL = "*";
}
