package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.Row;
import org.jspecify.annotations.Nullable;

/** A compiled scalar expression. Thread-safe. */
@FunctionalInterface
public interface Expression {
  @Nullable Object evaluate(Row row);

  default boolean isTrue(Row row) {
    return evaluate(row) instanceof Boolean result && result;
  }
}
