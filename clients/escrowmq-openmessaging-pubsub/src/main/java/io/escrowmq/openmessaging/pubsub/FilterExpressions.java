package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.ConsumerFilter;
import io.openmessaging.api.ExpressionType;
import io.openmessaging.api.MessageSelector;
import org.jspecify.annotations.Nullable;

/** Converts the API's tag expressions and selectors to filters. */
final class FilterExpressions {

  private FilterExpressions() {}

  /** Converts a tag expression. Null selects all messages. */
  static ConsumerFilter of(@Nullable String tags) {
    return tags == null ? ConsumerFilter.ALL : ConsumerFilter.tags(tags);
  }

  /** Converts a tag expression or an SQL condition. Null selects all messages. */
  static ConsumerFilter of(@Nullable MessageSelector selector) {
    if (selector == null || selector.getSubExpression() == null) {
      return ConsumerFilter.ALL;
    }
    return selector.getType() == ExpressionType.SQL92
        ? ConsumerFilter.sql(selector.getSubExpression())
        : ConsumerFilter.tags(selector.getSubExpression());
  }
}
