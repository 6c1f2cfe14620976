package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Selection;
import io.openmessaging.api.ExpressionType;
import io.openmessaging.api.MessageSelector;
import org.jspecify.annotations.Nullable;

/**
 * Converts the API's tag expressions and selectors to filters.
 */
final class Selections {

  private Selections() {}

  /**
   * Converts a tag expression. Null selects all messages.
   */
  static Selection of(@Nullable String tags) {
    return tags == null ? Selection.ALL : Selection.tags(tags);
  }

  /**
   * Converts a tag expression or an SQL condition. Null selects all messages.
   */
  static Selection of(@Nullable MessageSelector selector) {
    if (selector == null || selector.getSubExpression() == null) {
      return Selection.ALL;
    }
    return selector.getType() == ExpressionType.SQL92
        ? Selection.sql(selector.getSubExpression())
        : Selection.tags(selector.getSubExpression());
  }
}
