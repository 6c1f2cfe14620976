package io.escrowmq.sql.over;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * Computes OVER with a ROWS frame: appends to each row the aggregates over that row and the
 * preceding rows. A bounded frame keeps a partial result for each row, by row number; an unbounded
 * frame keeps only the total.
 *
 * @param preceding the number of preceding rows, or empty for all
 */
public record RowsFrameProcessor(
    FrameAggregates aggregates, OptionalLong preceding, ExpiringState state)
    implements Processor<Row, Row, Row, Row> {

  @Override
  public void event(Row key, Row row, Context<Row, Row> context) {
    state.expireBeforeRow(context);
    // Aggregates keep values of the same time in arrival order.
    Row own =
        aggregates.partialOf(
            row, state.byArrival() ? Long.MAX_VALUE : context.time().toEpochMilli());
    Row total;
    if (preceding.isEmpty()) {
      total = aggregates.merge(state.get(context, aggregates.empty()), own);
      state.set(context, total);
    } else {
      Context.SortedState<Row> partials = SortedRows.of(context);
      long number = partials.floor(Long.MAX_VALUE).orElse(0) + 1;
      partials.put(number, own);
      total = aggregates.merge(partials.values(0, number));
      SortedRows.deleteUpTo(partials, number - preceding.getAsLong());
      state.set(context, Row.of());
    }
    context.emit(row.concat(aggregates.results(total)));
  }

  @Override
  public void timer(Row key, Instant due, Context<Row, Row> context) {
    state.expire(context, Long.MAX_VALUE);
  }
}
