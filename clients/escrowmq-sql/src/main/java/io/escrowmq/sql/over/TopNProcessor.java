package io.escrowmq.sql.over;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import java.time.Instant;

/**
 * Keeps the top N rows of each PARTITION BY key. Whenever a rank gets another row, emits that row
 * with the rank appended.
 */
public record TopNProcessor(Ranking ranking, ExpiringState state)
    implements Processor<Row, Row, Row, Row> {

  @Override
  public void event(Row key, Row row, Context<Row, Row> context) {
    state.expireBeforeRow(context);
    Context.SortedState<Row> ranked = SortedRows.of(context);
    long rank = ranked.floor(Long.MAX_VALUE).orElse(0) + 1;
    while (rank > 1 && ranking.precedes(row, requireNonNull(ranked.get(rank - 1)))) {
      rank--;
    }
    Row moving = row;
    while (moving != null && rank <= ranking.limit()) {
      Row displaced = ranked.get(rank);
      ranked.put(rank, moving);
      context.emit(moving.concat(Row.of(rank)));
      moving = displaced;
      rank++;
    }
    state.set(context, Row.of());
  }

  @Override
  public void timer(Row key, Instant due, Context<Row, Row> context) {
    state.expire(context, Long.MAX_VALUE);
  }
}
