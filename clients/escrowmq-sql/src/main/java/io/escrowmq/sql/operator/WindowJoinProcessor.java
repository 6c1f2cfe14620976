package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import java.time.Instant;
import java.util.List;
import java.util.function.BiPredicate;
import org.apache.calcite.rel.core.JoinRelType;

/**
 * Joins the rows of one key and window when the window closes. Inputs and results are pairs of a
 * left and a right row; in an input, and in an unmatched result of an outer join, one of the two is
 * null. Each row of the larger side emits its pairs with the smaller side. That keeps the results
 * per row low, which matters because the streams library limits the results of one event.
 */
record WindowJoinProcessor(JoinRelType type, BiPredicate<Row, Row> condition)
    implements Processor<Row, Row, Row, Row> {

  /**
   * Stores the left rows at the positions -1, -2 and so on, and the right rows at 1, 2 and so on.
   */
  @Override
  public void buffered(Row key, Row input, Context<Row, Row> context) {
    if (key.asList().contains(null)) {
      return;
    }
    Context.SortedState<Row> rows = SortedRows.of(context);
    if (input.get(0) instanceof Row left) {
      rows.put(-leftCount(rows) - 1, left);
    } else {
      rows.put(rightCount(rows) + 1, input.getRow(1));
    }
    context.scheduleTimer(context.time());
  }

  private static long leftCount(Context.SortedState<Row> rows) {
    return Math.max(0, -rows.ceiling(Long.MIN_VALUE).orElse(0));
  }

  private static long rightCount(Context.SortedState<Row> rows) {
    return Math.max(0, rows.floor(Long.MAX_VALUE).orElse(0));
  }

  @Override
  public void event(Row key, Row input, Context<Row, Row> context) {
    Context.SortedState<Row> rows = SortedRows.of(context);
    boolean isLeft = input.get(0) != null;
    boolean emitsPairs = isLeft == (leftCount(rows) >= rightCount(rows));
    boolean isOuter = isLeft ? type.generatesNullsOnRight() : type.generatesNullsOnLeft();
    List<Row> pairs = emitsPairs || isOuter ? pairsOf(input, rows) : List.of();
    if (emitsPairs) {
      pairs.forEach(context::emit);
    }
    if (isOuter && pairs.isEmpty()) {
      context.emit(input);
    }
  }

  private List<Row> pairsOf(Row input, Context.SortedState<Row> rows) {
    if (input.get(0) instanceof Row left) {
      return rows.values(1, Long.MAX_VALUE).stream()
          .filter(right -> condition.test(left, right))
          .map(right -> Row.of(left, right))
          .toList();
    }
    return rows.values(Long.MIN_VALUE, -1).stream()
        .filter(left -> condition.test(left, input.getRow(1)))
        .map(left -> Row.of(left, input.getRow(1)))
        .toList();
  }

  @Override
  public void timer(Row key, Instant due, Context<Row, Row> context) {
    Context.SortedState<Row> rows = SortedRows.of(context);
    SortedRows.deleteUpTo(rows, Long.MAX_VALUE);
    if (rows.floor(Long.MAX_VALUE).isPresent()) {
      context.scheduleTimer(due.plusMillis(1));
    }
  }
}
