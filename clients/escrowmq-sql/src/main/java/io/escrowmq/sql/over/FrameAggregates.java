package io.escrowmq.sql.over;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.row.Row;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The aggregate functions that share one OVER frame. A partial result is a row with the accumulator
 * of each aggregate.
 */
public record FrameAggregates(List<AggregateFunction> functions, List<Expression> arguments) {

  Row empty() {
    return Row.nulls(functions.size());
  }

  Row partialOf(Row row, long timeMs) {
    return each(i -> functions.get(i).add(null, arguments.get(i).evaluate(row), timeMs));
  }

  Row merge(Row earlier, Row later) {
    return each(i -> functions.get(i).merge(earlier.get(i), later.get(i)));
  }

  Row merge(List<Row> partials) {
    return partials.stream().reduce(empty(), this::merge);
  }

  Row results(Row partial) {
    return each(i -> functions.get(i).result(partial.get(i)));
  }

  private Row each(IntFunction<@Nullable Object> value) {
    @Nullable Object[] values = new Object[functions.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = value.apply(i);
    }
    return Row.of(values);
  }
}
