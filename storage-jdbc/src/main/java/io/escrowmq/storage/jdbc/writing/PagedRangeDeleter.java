package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.StoreCounters;
import java.sql.SQLException;

/**
 * Deletes the rows whose value in one column is below a rising bound, with a limited number of rows
 * per transaction. Each statement covers a window of values, which shrinks if the statement reaches
 * the row limit and grows otherwise. A backlog is thus deleted without rescanning deleted rows, and
 * without an ordered index, which these columns lack on PostgreSQL. Used by the writer thread only.
 */
final class PagedRangeDeleter {

  private final String table;
  private final String key;
  private final String column;

  /** No row below this value is left. */
  private long from;

  private long width = Long.MAX_VALUE;

  /**
   * Creates a deleter.
   *
   * @param key the columns of the table's primary key
   * @param column the column that the bound applies to; has no negative values
   */
  PagedRangeDeleter(String table, String key, String column) {
    this.table = table;
    this.key = key;
    this.column = column;
  }

  /** Deletes at most one page of the rows below the bound. Returns true if there may be more. */
  boolean deletePage(WriterSession session, long bound) throws SQLException {
    if (bound <= from) {
      session.rollback();
      return false;
    }
    long window = Math.min(width, bound - from);
    String delete =
        session
            .dialect()
            .deleteAtMost(
                RetentionDeleter.PAGE, table, key, column + " >= ? and " + column + " < ?");
    int deleted = session.handle().execute(delete, from, from + window);
    if (deleted == 0) {
      session.rollback();
    } else {
      StoreCounters counters = session.counters().copy();
      session.write(counters);
      session.commit(counters);
    }
    if (deleted >= RetentionDeleter.PAGE) {
      width = Math.max(1, window / 2);
      return true;
    }
    from += window;
    width = from == bound || window > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : window * 2;
    return from < bound;
  }

  /**
   * Records that the rows below the value are already gone, because their partition was dropped.
   */
  void skipTo(long value) {
    from = Math.max(from, value);
  }
}
