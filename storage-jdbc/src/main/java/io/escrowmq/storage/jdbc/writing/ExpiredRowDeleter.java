package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.WriteFailures;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import java.sql.SQLException;
import java.util.List;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleCallback;

/**
 * Deletes the rows of one table whose value in a column is below a rising bound. No reader sees
 * these rows and no counter includes them, so a pooled connection deletes them. Each page is one
 * auto-committed statement that tests the column itself: a paused server holds no lock, and a new
 * row with the key of an expired one stays. The rows have a fixed size. Not thread-safe.
 */
final class ExpiredRowDeleter {
  /** The heap pages of 8 kB that one statement of a sweep reads. */
  private static final int SWEEP_PAGES = 32;

  /** A sweep runs at least this many statements that find few rows, and then pauses. */
  private static final int MIN_SPARSE_SWEEPS = 8;

  private static final String OLDEST =
      "select <column> from <table> where <column> >= :from and <column> < :bound order by <column> fetch first :limit rows only";

  private static final String HEAP_PAGES =
      "select pg_relation_size(?::regclass) / current_setting('block_size')::int";

  private final ReaderPool readerPool;
  private final String table;
  private final String key;
  private final String column;

  /** No row below this value is left. Starting here skips the rows that a snapshot retains. */
  private long from = Long.MIN_VALUE;

  private long nextHeapPage;

  /** Creates a deleter; {@code key} lists the columns of the table's primary key. */
  ExpiredRowDeleter(ReaderPool readerPool, String table, String key, String column) {
    this.readerPool = readerPool;
    this.table = table;
    this.key = key;
    this.column = column;
  }

  /** Deletes all rows below the bound through the column's index. */
  void deleteBelow(long bound, GroupLog.Newest owner) {
    boolean more = from < bound;
    while (more) {
      more = asOwner(owner, handle -> deletePage(handle, bound));
    }
  }

  private boolean deletePage(Handle handle, long bound) {
    List<Long> values =
        handle
            .createQuery(OLDEST)
            .define("table", table)
            .define("column", column)
            .bind("from", from)
            .bind("bound", bound)
            .bind("limit", RetentionDeleter.PAGE)
            .mapTo(long.class)
            .list();
    if (values.isEmpty()) {
      return false;
    }
    // After a full page, more rows may have the last value.
    boolean full = values.size() == RetentionDeleter.PAGE;
    long next = full ? values.getLast() : values.getLast() + 1;
    int deleted =
        handle
            .createUpdate(dialect().deleteRange(table, key, column, RetentionDeleter.PAGE))
            .bind("first", values.getFirst())
            .bind("last", Math.max(values.getFirst(), next - 1))
            .execute();
    from = next;
    return full && deleted > 0;
  }

  /**
   * Deletes rows below the bound from a PostgreSQL table that lacks the index. Each call continues
   * a cycle through the table's pages, for as long as it finds enough rows.
   */
  void sweepBelow(long bound, GroupLog.Newest owner) {
    long pages =
        readerPool.read(handle -> handle.select(HEAP_PAGES, table).mapTo(long.class).one());
    if (nextHeapPage >= pages) {
      nextHeapPage = 0;
    }
    // A large table gets a thousandth of its pages, so that a cycle takes at most 1,000 runs.
    long sparseLeft = Math.max(MIN_SPARSE_SWEEPS, Math.ceilDiv(pages, 1_000L * SWEEP_PAGES));
    // The addition keeps the planner from using an index on the column.
    String delete =
        "delete from %s where ctid >= ?::tid and ctid < ?::tid and %s + 0 < ?"
            .formatted(table, column);
    while (sparseLeft > 0 && nextHeapPage < pages) {
      String first = "(" + nextHeapPage + ",0)";
      String end = "(" + (nextHeapPage + SWEEP_PAGES) + ",0)";
      if (asOwner(owner, handle -> handle.execute(delete, first, end, bound)) < SWEEP_PAGES) {
        sparseLeft--;
      }
      nextHeapPage += SWEEP_PAGES;
    }
  }

  /**
   * Runs the work unless another session has written since the bound was determined, or the
   * database has gone back in time. After a takeover during the work, the rows are still expired.
   */
  private <T> T asOwner(GroupLog.Newest owner, HandleCallback<T, SQLException> work) {
    return readerPool.write(handle -> {
      GroupLog.Newest newest = new GroupLog(handle, dialect()).newest();
      if (newest.epoch() != owner.epoch() || newest.number() < owner.number()) {
        throw WriteFailures.notWritten("the writer's session has ended during the retention run");
      }
      return work.withHandle(handle);
    });
  }

  private SqlDialect dialect() {
    return readerPool.connectionFactory().dialect();
  }
}
