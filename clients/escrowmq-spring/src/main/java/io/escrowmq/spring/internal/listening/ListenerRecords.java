package io.escrowmq.spring.internal.listening;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Reads and writes the rows of {@code escrow_inbox} that record which listener has used a group
 * name on a topic. Every application with listeners has this table, and may insert rows. The layout
 * is in docs/internals/formats/listener-records.md.
 */
final class ListenerRecords {

  private static final String PREFIX = "%LISTENER%";
  private static final int HASH_LENGTH = 16;
  private static final String NO_OWNER = "0".repeat(HASH_LENGTH);
  private static final int MAX_SCANNED_GROUPS = 256;

  private final Sql sql;
  private final Dialect dialect;
  private final String table;

  /**
   * One use of a name. The last three components are results of {@link #hash}.
   *
   * @param listener identifies the method, and the group without the application's name
   * @param storedGroup the group that the listener consumes as
   */
  record Row(String topic, String name, String application, String listener, String storedGroup) {

    /** Returns the row of a name that is known, but that no other group can replace. */
    static Row unowned(String topic, String name) {
      return new Row(topic, name, NO_OWNER, NO_OWNER, hash(name));
    }

    boolean isUnowned() {
      return application.equals(NO_OWNER);
    }

    boolean hasSameKey(Row other) {
      return topic.equals(other.topic) && name.equals(other.name);
    }

    /** Whether the name is a later name of another group. */
    boolean isAlias() {
      return !storedGroup.equals(hash(name));
    }
  }

  /** Takes a connection in auto-commit mode. */
  ListenerRecords(Connection connection, String table) throws SQLException {
    this.sql = Sql.on(connection);
    this.dialect = Dialect.of(connection);
    this.table = table;
  }

  /** The function must never change, because its results are stored. */
  static String hash(String text) {
    UUID digest = UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits(digest.getMostSignificantBits());
  }

  List<Row> onTopic(String topic) throws SQLException {
    return sql.query(
        "select message_key, content_hash from " + table + " where consumer_group = ?",
        row -> {
          String hashes = row.getString(2);
          return new Row(
              topic, dialect.readKey(row, 1), part(hashes, 0), part(hashes, 1), part(hashes, 2));
        },
        PREFIX + topic);
  }

  private static String part(String hashes, int index) {
    return hashes.substring(index * HASH_LENGTH, (index + 1) * HASH_LENGTH);
  }

  /** Inserts a row, unless another instance has done so. No cleaner deletes a row of this time. */
  void insert(Row row) throws SQLException {
    try {
      sql.update(
          "insert into "
              + table
              + " (consumer_group, message_key, processed_at_ms, content_hash) values (?, ?, ?, ?)",
          PREFIX + row.topic(),
          row.name(),
          Long.MAX_VALUE,
          row.application() + row.listener() + row.storedGroup());
    } catch (SQLException e) {
      if (!SqlErrors.isConstraintViolation(e)) {
        throw e;
      }
    }
  }

  void delete(Row row) throws SQLException {
    sql.update(
        "delete from " + table + " where consumer_group = ? and message_key = ?",
        PREFIX + row.topic(),
        row.name());
  }

  /** Whether the inbox has the row of a message that the group has processed. */
  boolean hasProcessed(String group) throws SQLException {
    String query =
        "select 1 from %s where consumer_group = ? order by message_key%s"
            .formatted(dialect.committed(table), dialect.limit(1));
    return !readCommitted(same -> sql.texts(query, group)).isEmpty();
  }

  /**
   * SQL Server allows {@link Dialect#committed} only at some levels, and the pool may have another.
   */
  private <T> T readCommitted(PooledConnections.Action<T> query) throws SQLException {
    return dialect == Dialect.SQL_SERVER
        ? PooledConnections.withReadCommitted(sql.connection(), query)
        : query.apply(sql.connection());
  }

  /**
   * Returns the groups that have processed messages, but have no record, as with libraries before
   * 1.2. Costs one index lookup for each group.
   */
  Set<String> unrecordedGroups() throws SQLException {
    Set<String> groups = new TreeSet<>();
    List<Row> recorded = new ArrayList<>();
    String query =
        "select consumer_group from %s where consumer_group > ? order by consumer_group%s"
            .formatted(dialect.committed(table), dialect.limit(1));
    String last = " "; // Oracle treats an empty text as null
    for (int i = 0; i < MAX_SCANNED_GROUPS; i++) {
      String after = last;
      List<String> next =
          readCommitted(same -> sql.query(query, row -> dialect.readKey(row, 1), after));
      if (next.isEmpty()) {
        break;
      }
      last = next.get(0);
      if (last.startsWith(PREFIX)) {
        recorded.addAll(onTopic(last.substring(PREFIX.length())));
      } else {
        groups.add(last);
      }
    }
    recorded.forEach(it -> groups.remove(it.name()));
    return groups;
  }
}
