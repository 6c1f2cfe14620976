package io.escrowmq.inbox;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Deletes, in short transactions, the inbox or step rows that are old by both the given clock and
 * the database's. Each statement covers a time range with about one batch of rows, so no statement
 * passes the rows of an earlier one again. Thread-safe.
 */
final class OldRowDeleter {

  /** Oracle accepts at most 1,000 values in a list. */
  private static final int BATCH_SIZE = 1000;

  private static final String IN_RANGE = " where processed_at_ms > ? and processed_at_ms <= ?";

  private final String table;
  private final Clock clock;

  @FunctionalInterface
  private interface Deletion {
    int run(Connection connection, long afterMs, long untilMs) throws SQLException;
  }

  OldRowDeleter(String table, Clock clock) {
    this.table = table;
    this.clock = clock;
  }

  /** Deletes all old rows, and returns their number. Ends early on an interrupt. */
  int deleteAll(DataSource database, Duration olderThan) throws SQLException {
    return run(database, olderThan, null, this::deleteRange);
  }

  /**
   * Like {@link #deleteAll}, for the inbox rows of one group.
   *
   * @param youngerThan null for no limit
   */
  int deleteOfGroup(
      DataSource database, String group, Duration olderThan, @Nullable Duration youngerThan)
      throws SQLException {
    return run(
        database,
        olderThan,
        youngerThan,
        (connection, afterMs, untilMs) -> deleteOfGroup(connection, group, afterMs, untilMs));
  }

  /**
   * Reads keys without locks and deletes by primary key, because a delete on MySQL locks every row
   * that it scans.
   */
  private int deleteOfGroup(Connection connection, String group, long afterMs, long untilMs)
      throws SQLException {
    Dialect dialect = Dialect.of(connection);
    // The case keeps optimizers away from the primary key, which has all rows of the group.
    String sql =
        "select message_key from "
            + table
            + IN_RANGE
            + " and case when consumer_group = ? then 1 else 0 end = 1";
    List<String> keys =
        Sql.on(connection).query(sql, row -> dialect.readKey(row, 1), afterMs, untilMs, group);
    int deleted = 0;
    for (List<String> part : Sql.parts(keys, BATCH_SIZE)) {
      String delete =
          "delete from %s%s and consumer_group = ? and message_key in (%s)"
              .formatted(table, IN_RANGE, Sql.repeat("?", part));
      Object[] values = Stream.concat(Stream.of(afterMs, untilMs, group), part.stream()).toArray();
      deleted += Sql.on(connection).update(delete, values);
    }
    return deleted;
  }

  private int deleteRange(Connection connection, long afterMs, long untilMs) throws SQLException {
    // Without the order and the limit, MySQL may scan and lock the whole table.
    boolean limited = Dialect.of(connection) == Dialect.MYSQL;
    String sql =
        "delete from "
            + table
            + IN_RANGE
            + (limited ? " order by processed_at_ms limit " + BATCH_SIZE : "");
    int deleted = 0;
    int last;
    do {
      last = Sql.on(connection).update(sql, afterMs, untilMs);
      deleted += last;
    } while (limited && last == BATCH_SIZE);
    return deleted;
  }

  private int run(
      DataSource database, Duration olderThan, @Nullable Duration youngerThan, Deletion deletion)
      throws SQLException {
    // The clock is read first, because a connection may take long to get.
    long startMs = clock.millis();
    return PooledConnections.withAutoCommit(
        database,
        connection -> {
          long nowMs = Math.min(startMs, databaseMs(connection));
          long lastMs = nowMs - olderThan.toMillis() - 1;
          long afterMs = youngerThan == null ? Long.MIN_VALUE : nowMs - youngerThan.toMillis();
          int deleted = 0;
          do {
            long untilMs = Math.min(lastMs, endOfBatchMs(connection, afterMs));
            deleted += deletion.run(connection, afterMs, untilMs);
            afterMs = untilMs;
          } while (afterMs < lastMs && !Thread.currentThread().isInterrupted());
          return deleted;
        });
  }

  /**
   * Returns the time of the next batch's last row, or the largest time if no full batch remains.
   */
  private long endOfBatchMs(Connection connection, long afterMs) throws SQLException {
    String sql =
        "select count(*), max(processed_at_ms) from (select processed_at_ms from "
            + table
            + " where processed_at_ms > ? order by processed_at_ms"
            + Dialect.of(connection).limit(BATCH_SIZE)
            + ") next_rows";
    return Sql.on(connection)
        .query(sql, row -> row.getInt(1) < BATCH_SIZE ? Long.MAX_VALUE : row.getLong(2), afterMs)
        .get(0);
  }

  /** Returns the database's time. The query names the table, because Oracle requires one. */
  private long databaseMs(Connection connection) throws SQLException {
    String sql = "select current_timestamp, count(*) from " + table + " where 1 = 0";
    return Sql.on(connection).query(sql, row -> row.getTimestamp(1).getTime()).get(0);
  }
}
