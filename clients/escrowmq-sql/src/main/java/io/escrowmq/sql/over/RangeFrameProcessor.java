package io.escrowmq.sql.over;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * Computes OVER with a RANGE frame, and appends the aggregates to each row. The state has one
 * partial result per millisecond. A row is added to it on arrival, before any row of that
 * millisecond is processed, so the frame includes all rows with the same time.
 *
 * @param precedingMs the length of the range, or empty for all earlier rows
 */
public record RangeFrameProcessor(
    FrameAggregates aggregates, OptionalLong precedingMs, ExpiringState state)
    implements Processor<Row, Row, Row, Row> {

  @Override
  public void buffered(Row key, Row row, Context<Row, Row> context) {
    long timeMs = context.time().toEpochMilli();
    Context.SortedState<Row> partials = SortedRows.of(context);
    if (precedingMs.isPresent() && partials.floor(timeMs).isEmpty()) {
      scheduleDeletion(timeMs, context);
    }
    partials.put(
        timeMs,
        aggregates.merge(
            aggregates.merge(partials.values(timeMs, timeMs)), aggregates.partialOf(row, timeMs)));
  }

  @Override
  public void event(Row key, Row row, Context<Row, Row> context) {
    long timeMs = context.time().toEpochMilli();
    Context.SortedState<Row> partials = SortedRows.of(context);
    Row total;
    if (precedingMs.isPresent()) {
      total = aggregates.merge(partials.values(timeMs - precedingMs.getAsLong(), timeMs));
    } else {
      // Only the partial result of this millisecond is added. Any earlier partial result that
      // remains belongs to rows that have failed, and is discarded.
      total =
          aggregates.merge(
              state.get(context, aggregates.empty()),
              aggregates.merge(partials.values(timeMs, timeMs)));
      partials.put(timeMs, null);
      SortedRows.deleteUpTo(partials, timeMs);
      state.set(context, total);
    }
    context.emit(row.concat(aggregates.results(total)));
  }

  @Override
  public void timer(Row key, Instant due, Context<Row, Row> context) {
    if (precedingMs.isEmpty()) {
      state.expire(context, due.toEpochMilli());
      return;
    }
    Context.SortedState<Row> partials = SortedRows.of(context);
    long lastObsoleteMs = due.toEpochMilli() - precedingMs.getAsLong();
    SortedRows.deleteUpTo(partials, lastObsoleteMs);
    partials.ceiling(lastObsoleteMs + 1).ifPresent(nextMs -> scheduleDeletion(nextMs, context));
  }

  private void scheduleDeletion(long timeMs, Context<Row, Row> context) {
    context.scheduleTimer(Instant.ofEpochMilli(timeMs + precedingMs.getAsLong()));
  }
}
