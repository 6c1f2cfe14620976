package io.escrowmq.inbox;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.sql.DataSource;

/** The database-specific SQL for inserting a row unless it exists, and for deleting old rows. */
enum InboxDialect {
  /**
   * PostgreSQL skips a duplicate with {@code on conflict}, because a failed insert would abort the
   * whole transaction.
   */
  POSTGRESQL(" on conflict do nothing", "insert into "),
  MARIADB("", "insert ignore into "),
  OTHER("", "insert into ");

  /** The SQLSTATEs for a missing column: PostgreSQL's, and that of MariaDB, MySQL and H2. */
  private static final Set<String> NO_COLUMN = Set.of("42703", "42S22");

  private static final int CLEAN_BATCH_SIZE = 1000;

  private final String end;
  private final String begin;

  InboxDialect(String end, String begin) {
    this.end = end;
    this.begin = begin;
  }

  static InboxDialect of(Connection connection) throws SQLException {
    return named(connection.getMetaData().getDatabaseProductName());
  }

  static InboxDialect named(String productName) {
    String product = productName.toLowerCase(Locale.ROOT);
    if (product.contains("postgres")) {
      return POSTGRESQL;
    }
    return product.contains("mariadb") || product.contains("mysql") ? MARIADB : OTHER;
  }

  /**
   * Inserts the row, and returns false if it already existed. Waits for any open transaction that
   * has written the row.
   *
   * @throws ReusedKeyException if the row belongs to a message with different content
   */
  boolean insert(Connection connection, String table, InboxEntry entry, long nowMs)
      throws SQLException {
    String hash = entry.contentHash();
    String columns = " (consumer_group, message_key, processed_at_ms";
    String sql =
        begin
            + table
            + columns
            + (hash == null ? ") values (?, ?, ?)" : ", content_hash) values (?, ?, ?, ?)")
            + end;
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setString(1, entry.group());
      statement.setString(2, entry.messageKey());
      statement.setLong(3, nowMs);
      if (hash != null) {
        statement.setString(4, hash);
      }
      boolean first =
          this == OTHER
              ? insertWithSavepoint(connection, statement)
              : statement.executeUpdate() == 1;
      if (!first && (hash != null || this == MARIADB)) {
        compare(connection, table, entry);
      }
      return first;
    } catch (SQLException e) {
      if (hash != null && NO_COLUMN.contains(String.valueOf(e.getSQLState()))) {
        throw new SQLException(
            "the table has no column for the content of messages; add it with: alter table "
                + table
                + " add content_hash varchar(64)",
            e.getSQLState(),
            e);
      }
      throw e;
    }
  }

  /**
   * Inserts the rows, and returns those that did not exist. Duplicates are rare, so one statement
   * tries all rows first; if it hits a duplicate, the rows are inserted one by one.
   */
  List<InboxEntry> insertEach(
      Connection connection, String table, List<InboxEntry> entries, long nowMs)
      throws SQLException {
    if (entries.size() > 1 && insertAllOrNone(connection, table, entries, nowMs)) {
      return entries;
    }
    List<InboxEntry> inserted = new ArrayList<>();
    for (InboxEntry entry : entries) {
      if (insert(connection, table, entry, nowMs)) {
        inserted.add(entry);
      }
    }
    return inserted;
  }

  private static boolean insertAllOrNone(
      Connection connection, String table, List<InboxEntry> entries, long nowMs)
      throws SQLException {
    String sql =
        "insert into "
            + table
            + " (consumer_group, message_key, processed_at_ms, content_hash) values "
            + String.join(", ", Collections.nCopies(entries.size(), "(?, ?, ?, ?)"));
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      int parameter = 0;
      for (InboxEntry entry : entries) {
        statement.setString(++parameter, entry.group());
        statement.setString(++parameter, entry.messageKey());
        statement.setLong(++parameter, nowMs);
        statement.setString(++parameter, entry.contentHash());
      }
      return insertWithSavepoint(connection, statement);
    }
  }

  /**
   * Verifies that the existing row belongs to the message. On MariaDB and MySQL, this also detects
   * different keys that a table with text columns treats as equal. On those databases the query is
   * a locking read, which also sees a row that is newer than the transaction's snapshot.
   */
  private void compare(Connection connection, String table, InboxEntry entry) throws SQLException {
    String hash = entry.contentHash();
    String sql =
        "select consumer_group, message_key"
            + (hash == null ? "" : ", content_hash")
            + " from "
            + table
            + " where consumer_group = ? and message_key = ?"
            + (this == MARIADB ? " lock in share mode" : "");
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setString(1, entry.group());
      statement.setString(2, entry.messageKey());
      try (ResultSet row = statement.executeQuery()) {
        if (!row.next()) {
          throw new SQLException(
              "the row of the message "
                  + entry.messageKey()
                  + " is not visible to this transaction yet",
              "40001");
        }
        if (this == MARIADB
            && !(is(entry.group(), row.getBytes(1)) && is(entry.messageKey(), row.getBytes(2)))) {
          throw new SQLException(
              ("the table %s treats the key %s as equal to the key of another message; fix"
                      + " the column types with: alter table %s modify consumer_group varbinary(1020)"
                      + " not null, modify message_key varbinary(1020) not null")
                  .formatted(table, entry.messageKey(), table));
        }
        String known = hash == null ? null : row.getString(3);
        if (known != null && !known.equals(hash)) {
          throw new ReusedKeyException(entry.group(), entry.messageKey());
        }
      }
    }
  }

  private static boolean is(String text, byte[] found) {
    return Arrays.equals(text.getBytes(StandardCharsets.UTF_8), found);
  }

  static boolean insertWithSavepoint(Connection connection, PreparedStatement statement)
      throws SQLException {
    Savepoint before = connection.setSavepoint();
    try {
      statement.executeUpdate();
      return true;
    } catch (SQLException e) {
      String state = e.getSQLState();
      if (state == null || !state.startsWith("23")) {
        throw e;
      }
      connection.rollback(before);
      return false;
    }
  }

  /**
   * Deletes, in batches, the rows that are old by both the given clock and the database's. Returns
   * the number of deleted rows.
   *
   * @param key the columns of the primary key
   */
  static int clean(DataSource database, String table, String key, Clock clock, Duration olderThan)
      throws SQLException {
    int removed = 0;
    try (Connection connection = database.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(true);
      try {
        long now = Math.min(clock.millis(), databaseMs(connection, table));
        long before = now - olderThan.toMillis();
        int last;
        do {
          last = of(connection).cleanBatch(connection, table, key, before, CLEAN_BATCH_SIZE);
          removed += last;
        } while (last > 0);
      } finally {
        connection.setAutoCommit(autoCommit);
      }
    }
    return removed;
  }

  /** Returns the database's time, or 0 if the table has no rows. */
  private static long databaseMs(Connection connection, String table) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setMaxRows(1);
      try (ResultSet row = statement.executeQuery("select current_timestamp from " + table)) {
        return row.next() ? row.getTimestamp(1).getTime() : 0;
      }
    }
  }

  private int cleanBatch(Connection connection, String table, String key, long beforeMs, int limit)
      throws SQLException {
    String sql =
        switch (this) {
          case MARIADB -> "delete from " + table + " where processed_at_ms < ? limit " + limit;
          // Select the rows by primary key, because CockroachDB and YugabyteDB have no ctid. The
          // repeated time condition keeps a row that a concurrent transaction has just updated.
          case POSTGRESQL ->
              ("delete from %1$s where (%2$s) in (select %2$s from %1$s where processed_at_ms < ?"
                      + " limit %3$s) and processed_at_ms < ?")
                  .formatted(table, key, limit);
          case OTHER -> "delete from " + table + " where processed_at_ms < ?";
        };
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setLong(1, beforeMs);
      if (this == POSTGRESQL) {
        statement.setLong(2, beforeMs);
      }
      return statement.executeUpdate();
    }
  }
}
