package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Selection;
import io.openmessaging.api.ExpressionType;
import io.openmessaging.api.MessageSelector;
import org.jspecify.annotations.Nullable;

/** What an application writes about the messages that it wants. */
final class Selections {

  private Selections() {}

  /** Tags; nothing means all. */
  static Selection of(@Nullable String tags) {
    return tags == null ? Selection.ALL : Selection.tags(tags);
  }

  /** Tags or a condition; nothing means all. */
  static Selection of(@Nullable MessageSelector selector) {
    if (selector == null || selector.getSubExpression() == null) {
      return Selection.ALL;
    }
    return selector.getType() == ExpressionType.SQL92
        ? Selection.sql(selector.getSubExpression())
        : Selection.tags(selector.getSubExpression());
  }
}
