package io.escrowmq.sql.over;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes LAG: appends values from earlier rows of the partition to each row. The state has the
 * LAG arguments of the most recent rows, by row number.
 */
public record LagProcessor(List<Call> calls, ExpiringState state)
    implements Processor<Row, Row, Row, Row> {

  /**
   * A call of LAG. {@code fallback} gives the result if there is no row {@code offset} rows
   * earlier.
   */
  public record Call(Expression argument, long offset, Expression fallback) {}

  @Override
  public void event(Row key, Row row, Context<Row, Row> context) {
    state.expireBeforeRow(context);
    Context.SortedState<Row> history = SortedRows.of(context);
    long number = history.floor(Long.MAX_VALUE).orElse(0) + 1;
    history.put(number, Row.of(calls.stream().map(it -> it.argument().evaluate(row)).toArray()));
    @Nullable Object[] results = new Object[calls.size()];
    long maxOffset = 0;
    for (int i = 0; i < results.length; i++) {
      Call call = calls.get(i);
      Row earlier = history.get(number - call.offset());
      results[i] = earlier == null ? call.fallback().evaluate(row) : earlier.get(i);
      maxOffset = Math.max(maxOffset, call.offset());
    }
    SortedRows.deleteUpTo(history, number - maxOffset);
    state.set(context, Row.of());
    context.emit(row.concat(Row.of(results)));
  }

  @Override
  public void timer(Row key, Instant due, Context<Row, Row> context) {
    state.expire(context, Long.MAX_VALUE);
  }
}
