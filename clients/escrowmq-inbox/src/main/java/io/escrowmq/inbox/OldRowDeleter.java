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

/**
 * Deletes, in short transactions, the inbox or step rows that are old by both the given clock and
 * the database's. Thread-safe.
 */
final class OldRowDeleter {

  /** Oracle accepts at most 1,000 values in a list. */
  private static final int BATCH_SIZE = 1000;

  private final String table;
  private final Clock clock;

  @FunctionalInterface
  private interface Deletion {
    int run(Connection connection, long beforeMs) throws SQLException;
  }

  OldRowDeleter(String table, Clock clock) {
    this.table = table;
    this.clock = clock;
  }

  /**
   * Deletes all old rows, and returns their number.
   *
   * @param key the columns of the primary key
   */
  int deleteAll(DataSource database, String key, Duration olderThan) throws SQLException {
    return run(
        database,
        olderThan,
        (connection, beforeMs) -> {
          int deleted = 0;
          int last;
          do {
            last = deleteBatch(connection, key, beforeMs);
            deleted += last;
          } while (last > 0);
          return deleted;
        });
  }

  /**
   * Deletes the old inbox rows of one group, and returns their number. Ends early on an interrupt.
   */
  int deleteOfGroup(DataSource database, String group, Duration olderThan) throws SQLException {
    return run(
        database, olderThan, (connection, beforeMs) -> deleteOfGroup(connection, group, beforeMs));
  }

  /**
   * Reads keys without locks and deletes by primary key, because a delete on MySQL locks every row
   * that it scans. Each page resumes at the previous page's time, to pass other groups' rows once.
   */
  private int deleteOfGroup(Connection connection, String group, long beforeMs)
      throws SQLException {
    InboxDialect dialect = InboxDialect.of(connection);
    String sql =
        "select message_key, processed_at_ms from "
            + table
            + " where consumer_group = ? and processed_at_ms >= ? and processed_at_ms < ?"
            + " order by processed_at_ms"
            + dialect.limit(BATCH_SIZE);
    int deleted = 0;
    long fromMs = 0;
    int last;
    do {
      List<String> keys = new ArrayList<>();
      try (PreparedStatement select = connection.prepareStatement(sql)) {
        select.setString(1, group);
        select.setLong(2, fromMs);
        select.setLong(3, beforeMs);
        try (ResultSet rows = select.executeQuery()) {
          while (rows.next()) {
            keys.add(dialect.readKey(rows, 1));
            fromMs = rows.getLong(2);
          }
        }
      }
      // If another instance has deleted these rows, that instance continues.
      last = keys.isEmpty() ? 0 : deleteKeys(connection, group, keys, beforeMs);
      deleted += last;
    } while (last > 0 && !Thread.currentThread().isInterrupted());
    return deleted;
  }

  private int deleteKeys(Connection connection, String group, List<String> keys, long beforeMs)
      throws SQLException {
    String sql =
        "delete from %s where consumer_group = ? and processed_at_ms < ? and message_key in (%s)"
            .formatted(table, String.join(", ", Collections.nCopies(keys.size(), "?")));
    try (PreparedStatement delete = connection.prepareStatement(sql)) {
      delete.setString(1, group);
      delete.setLong(2, beforeMs);
      for (int i = 0; i < keys.size(); i++) {
        delete.setString(3 + i, keys.get(i));
      }
      return delete.executeUpdate();
    }
  }

  private int run(DataSource database, Duration olderThan, Deletion deletion) throws SQLException {
    // The clock is read first, because a connection may take long to get.
    long startMs = clock.millis();
    return PooledConnections.withAutoCommit(
        database,
        connection ->
            deletion.run(
                connection, Math.min(startMs, databaseMs(connection)) - olderThan.toMillis()));
  }

  /** Returns the database's time, or 0 if the table has no rows. */
  private long databaseMs(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setMaxRows(1);
      try (ResultSet row = statement.executeQuery("select current_timestamp from " + table)) {
        return row.next() ? row.getTimestamp(1).getTime() : 0;
      }
    }
  }

  private int deleteBatch(Connection connection, String key, long beforeMs) throws SQLException {
    InboxDialect dialect = InboxDialect.of(connection);
    String old = "from " + table + " where processed_at_ms < ?";
    String sql =
        switch (dialect) {
          case MARIADB -> "delete " + old + " limit " + BATCH_SIZE;
          // Select the rows by primary key, because CockroachDB and YugabyteDB have no ctid. The
          // repeated time condition keeps a row that a concurrent transaction has just updated.
          case POSTGRESQL ->
              "delete %1$s and (%2$s) in (select %2$s %1$s limit %3$s)"
                  .formatted(old, key, BATCH_SIZE);
          case ORACLE -> "delete " + old + " and rownum <= " + BATCH_SIZE;
          case SQL_SERVER -> "delete top (" + BATCH_SIZE + ") " + old;
          case H2, OTHER -> "delete " + old;
        };
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setLong(1, beforeMs);
      if (dialect == InboxDialect.POSTGRESQL) {
        statement.setLong(2, beforeMs);
      }
      return statement.executeUpdate();
    }
  }
}
