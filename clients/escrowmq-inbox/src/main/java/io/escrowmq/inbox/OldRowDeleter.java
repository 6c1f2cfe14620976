package io.escrowmq.inbox;

import io.escrowmq.tables.PooledConnections;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
    InboxDialect dialect = InboxDialect.of(connection);
    // The case keeps optimizers away from the primary key, which has all rows of the group.
    String sql =
        "select message_key from "
            + table
            + IN_RANGE
            + " and case when consumer_group = ? then 1 else 0 end = 1";
    List<String> keys = new ArrayList<>();
    try (PreparedStatement select = connection.prepareStatement(sql)) {
      select.setLong(1, afterMs);
      select.setLong(2, untilMs);
      select.setString(3, group);
      try (ResultSet rows = select.executeQuery()) {
        while (rows.next()) {
          keys.add(dialect.readKey(rows, 1));
        }
      }
    }
    int deleted = 0;
    for (int from = 0; from < keys.size(); from += BATCH_SIZE) {
      deleted +=
          deleteKeys(
              connection,
              group,
              keys.subList(from, Math.min(keys.size(), from + BATCH_SIZE)),
              afterMs,
              untilMs);
    }
    return deleted;
  }

  private int deleteKeys(
      Connection connection, String group, List<String> keys, long afterMs, long untilMs)
      throws SQLException {
    String sql =
        "delete from %s%s and consumer_group = ? and message_key in (%s)"
            .formatted(table, IN_RANGE, String.join(", ", Collections.nCopies(keys.size(), "?")));
    try (PreparedStatement delete = connection.prepareStatement(sql)) {
      delete.setLong(1, afterMs);
      delete.setLong(2, untilMs);
      delete.setString(3, group);
      for (int i = 0; i < keys.size(); i++) {
        delete.setString(4 + i, keys.get(i));
      }
      return delete.executeUpdate();
    }
  }

  private int deleteRange(Connection connection, long afterMs, long untilMs) throws SQLException {
    // Without the order and the limit, MySQL may scan and lock the whole table.
    boolean limited = InboxDialect.of(connection) == InboxDialect.MARIADB;
    String sql =
        "delete from "
            + table
            + IN_RANGE
            + (limited ? " order by processed_at_ms limit " + BATCH_SIZE : "");
    try (PreparedStatement delete = connection.prepareStatement(sql)) {
      delete.setLong(1, afterMs);
      delete.setLong(2, untilMs);
      int deleted = 0;
      int last;
      do {
        last = delete.executeUpdate();
        deleted += last;
      } while (limited && last == BATCH_SIZE);
      return deleted;
    }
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
            + InboxDialect.of(connection).limit(BATCH_SIZE)
            + ") next_rows";
    try (PreparedStatement select = connection.prepareStatement(sql)) {
      select.setLong(1, afterMs);
      try (ResultSet row = select.executeQuery()) {
        row.next();
        return row.getInt(1) < BATCH_SIZE ? Long.MAX_VALUE : row.getLong(2);
      }
    }
  }

  /** Returns the database's time. The query names the table, because Oracle requires one. */
  private long databaseMs(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery(
                "select current_timestamp, count(*) from " + table + " where 1 = 0")) {
      row.next();
      return row.getTimestamp(1).getTime();
    }
  }
}
