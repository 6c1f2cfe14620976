package io.escrowmq.storage.jdbc.rows;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A statement with the values of its parameters.
 *
 * @param types the type of each value, or of its elements if the value is an {@code Object[]}
 */
public record BoundStatement(String sql, List<ColumnType> types, List<@Nullable Object> values) {

  /** Returns a statement whose parameters are all numbers. */
  public static BoundStatement of(String sql, long... numbers) {
    List<@Nullable Object> values = new ArrayList<>(numbers.length);
    for (long number : numbers) {
      values.add(number);
    }
    return new BoundStatement(sql, Collections.nCopies(numbers.length, ColumnType.LONG), values);
  }
}
