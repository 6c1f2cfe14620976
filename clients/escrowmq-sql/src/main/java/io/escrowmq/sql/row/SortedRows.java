package io.escrowmq.sql.row;

import io.escrowmq.streams.Context;

/** Accesses the sorted state of a processor as rows. */
public final class SortedRows {

  /**
   * The maximum number of rows that one call of {@code deleteUpTo} deletes. It is below the streams
   * library's limit of 1,900 changed rows per event.
   */
  public static final int MAX_DELETIONS = 1_000;

  private SortedRows() {}

  public static Context.SortedState<Row> of(Context<Row, Row> context) {
    return context.sortedState(RowFormat.INSTANCE);
  }

  /**
   * Deletes the rows at or below a position, lowest first, but at most {@link #MAX_DELETIONS} of
   * them.
   */
  public static void deleteUpTo(Context.SortedState<Row> rows, long position) {
    for (int i = 0; i < MAX_DELETIONS && rows.floor(position).isPresent(); i++) {
      rows.put(rows.ceiling(Long.MIN_VALUE).getAsLong(), null);
    }
  }
}
