package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.openmessaging.api.ExpressionType;
import io.openmessaging.api.MessageSelector;
import org.jspecify.annotations.Nullable;

/** Converts the API's message selectors to the light client's filters. */
final class FilterExpressions {

  private FilterExpressions() {}

  /**
   * Converts a tag expression or an SQL condition. Null selects all messages.
   *
   * @throws DriverException if the topic is missing
   */
  static SubscriptionFilter of(String topic, @Nullable MessageSelector selector) {
    if (topic == null || topic.isBlank()) {
      throw new DriverException(DriverErrorCode.BAD_REQUEST, "the name of the topic is missing");
    }
    if (selector == null || selector.getSubExpression() == null) {
      return SubscriptionFilter.all(topic);
    }
    return selector.getType() == ExpressionType.SQL92
        ? SubscriptionFilter.where(topic, selector.getSubExpression())
        : SubscriptionFilter.tags(topic, selector.getSubExpression());
  }
}
