package io.escrowmq.inbox;

import io.escrowmq.tables.PostgresTransactionMark;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.ConflictingOutcomeException;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.HandledRows;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.StoredKeys;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Inserts the inbox rows of one message or batch. Used once, by one thread. */
final class InboxWriter {

  /** The SQLSTATEs for a missing column: PostgreSQL's, and that of MariaDB, MySQL and H2. */
  private static final Set<String> NO_COLUMN = Set.of("42703", "42S22");

  private static final String ORACLE_ROW =
      "select cast(? as varchar2(1020)), cast(? as varchar2(1020)), cast(? as number(19)),"
          + " cast(? as varchar2(64)) from dual";

  private final Connection connection;
  private final Dialect dialect;
  private final String table;
  private final long nowMs;
  private final Set<String> newKeys = new HashSet<>();
  private @Nullable PostgresTransactionMark mark;

  InboxWriter(Connection connection, String table, long nowMs) throws SQLException {
    this.connection = connection;
    this.dialect = Dialect.of(connection);
    this.table = table;
    this.nowMs = nowMs;
  }

  /**
   * Inserts the rows that do not exist, and waits for any open transaction that has written one of
   * them. Inserts in key order, so that batches with some of the same messages do not deadlock.
   *
   * @param entries of one group, with distinct keys
   * @throws ReusedKeyException if a row belongs to a message with different content
   */
  InboxBatch write(List<InboxEntry> entries) throws SQLException {
    List<InboxEntry> sorted = new ArrayList<>(entries);
    sorted.sort(Comparator.comparing(InboxEntry::messageKey));
    int maxRows =
        switch (dialect) {
          case POSTGRESQL, MYSQL, H2 -> Inbox.MAX_BATCH_SIZE;
          case SQL_SERVER -> 512; // a statement has at most 2,100 parameters
          case ORACLE -> 64; // each row is a branch of a union
          case OTHER -> 1;
        };
    try {
      for (List<InboxEntry> part : Sql.parts(sorted, maxRows)) {
        insert(part);
      }
    } catch (SQLException e) {
      if (NO_COLUMN.contains(String.valueOf(e.getSQLState()))) {
        throw new SQLException(
            "the table has no column for the content of messages; add it with: alter table "
                + table
                + " add content_hash varchar(64)",
            e.getSQLState(),
            e);
      }
      throw e;
    }
    for (InboxEntry entry : sorted) {
      if (!newKeys.contains(entry.messageKey())) {
        compare(entry);
      }
    }
    if (newKeys.isEmpty()) {
      ConfirmedCommit.coverReads(connection);
    }
    sorted.removeIf(entry -> !newKeys.contains(entry.messageKey()));
    return new InboxBatch(table, sorted, nowMs, mark);
  }

  private void insert(List<InboxEntry> entries) throws SQLException {
    if (dialect == Dialect.POSTGRESQL && entries.size() > 1) {
      insertReturning(entries);
    } else if (insertAllOrNone(entries)) {
      entries.forEach(entry -> newKeys.add(entry.messageKey()));
    } else if (entries.size() > 1) {
      for (InboxEntry entry : entries) {
        insert(List.of(entry));
      }
    }
  }

  /** Passes arrays, so that PostgreSQL plans one statement for batches of all sizes. */
  private void insertReturning(List<InboxEntry> entries) throws SQLException {
    String sql =
        "insert into "
            + table
            + " (consumer_group, processed_at_ms, message_key, content_hash)"
            + " select ?, ?, * from unnest(?::text[], ?::text[])"
            + " on conflict do nothing returning message_key";
    Set<String> returned =
        executeMarked(
            sql,
            statement -> new HashSet<>(Sql.rows(statement.getResultSet(), row -> row.getString(1))),
            entries.get(0).group(),
            nowMs,
            connection.createArrayOf(
                "text", entries.stream().map(InboxEntry::messageKey).toArray(String[]::new)),
            connection.createArrayOf(
                "text", entries.stream().map(InboxEntry::contentHash).toArray(String[]::new)));
    // A key can return changed, for example with "?" for an unpaired surrogate. Such a message
    // must not be taken for a duplicate.
    boolean allNew = returned.size() == entries.size();
    entries.stream()
        .map(InboxEntry::messageKey)
        .filter(key -> allNew || returned.contains(key))
        .forEach(newKeys::add);
    if (newKeys.size() != returned.size()) {
      throw new SQLException(
          "the table "
              + table
              + " has changed one of the keys "
              + returned
              + "; process these messages one by one");
    }
  }

  private <T> T executeMarked(String sql, Sql.Mapper<PreparedStatement, T> reader, Object... values)
      throws SQLException {
    mark = PostgresTransactionMark.create(connection).orElse(null);
    return Sql.on(connection).executeMarked(sql, mark, reader, values);
  }

  private boolean insertAllOrNone(List<InboxEntry> entries) throws SQLException {
    if (dialect == Dialect.POSTGRESQL) { // a failed insert would abort the transaction
      String sql = "insert" + into(entries) + " on conflict do nothing";
      return executeMarked(sql, PreparedStatement::getUpdateCount, values(entries)) == 1;
    }
    // MariaDB's driver logs every error, so a single duplicate is skipped without one.
    return dialect == Dialect.MYSQL && entries.size() == 1
        ? Sql.on(connection).update("insert ignore" + into(entries), values(entries)) == 1
        : dialect.tryInsert(connection, "insert" + into(entries), values(entries));
  }

  private String into(List<InboxEntry> entries) {

    // Before version 23, Oracle accepts only one row after "values".
    String rows =
        dialect == Dialect.ORACLE && entries.size() > 1
            ? String.join(" union all ", Collections.nCopies(entries.size(), ORACLE_ROW))
            : "values " + Sql.repeat("(?, ?, ?, ?)", entries);
    return " into "
        + table
        + " (consumer_group, message_key, processed_at_ms, content_hash) "
        + rows;
  }

  private Object[] values(List<InboxEntry> entries) {
    List<Object> values = new ArrayList<>();
    for (InboxEntry entry : entries) {
      Collections.addAll(values, entry.group(), entry.messageKey(), nowMs, entry.contentHash());
    }
    return values.toArray();
  }

  /**
   * Verifies that the existing row belongs to the message. On MariaDB and MySQL the query is a
   * locking read, which also sees a row that is newer than the transaction's snapshot.
   */
  private void compare(InboxEntry entry) throws SQLException {

    String sql =
        "select consumer_group, message_key, content_hash from "
            + table
            + " where consumer_group = ? and message_key = ?"
            + dialect.withoutSnapshot();
    Sql.Mapper<ResultSet, InboxEntry> reader =
        row -> new InboxEntry(StoredKeys.read(row, 1), StoredKeys.read(row, 2), row.getString(3));
    List<InboxEntry> rows =
        Sql.on(connection).query(sql, reader, entry.group(), entry.messageKey());
    if (rows.isEmpty()) {

      throw new SQLException(
          "the row of the message "
              + entry.messageKey()
              + " is not visible to this transaction yet",
          "40001");
    }
    requireSameKey(entry, rows.get(0));
    String known = rows.get(0).contentHash();
    if (HandledRows.MARK.equals(known)) {
      throw ConflictingOutcomeException.handled(entry.group(), entry.messageKey());
    }
    if (known != null && !known.equals(entry.contentHash()) && !entry.isSagaEnd()) {
      throw new ReusedKeyException(entry.group(), entry.messageKey());
    }
  }

  private void requireSameKey(InboxEntry entry, InboxEntry row) throws SQLException {
    if (StoredKeys.isSame(entry.group(), row.group())
        && StoredKeys.isSame(entry.messageKey(), row.messageKey())) {
      return;
    }
    throw new SQLException(
        dialect == Dialect.MYSQL
            ? "the table %1$s treats the key %2$s as equal to the key of another message; fix the column types with: alter table %1$s modify consumer_group varbinary(1020) not null, modify message_key varbinary(1020) not null"
                .formatted(table, entry.messageKey())
            : StoredKeys.conflict(
                dialect, table, "consumer_group and message_key", entry.messageKey()));
  }
}
