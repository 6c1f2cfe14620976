package io.escrowmq.tables.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.Objects;

/**
 * The inbox rows that a dead-letter handler writes for the group whose letters it handles. Such a
 * row has the primary key of the group's own row, so only one of the two methods can commit for a
 * message, whatever the broker has forgotten. Thread-safe.
 */
public record HandledRows(String table, Clock clock) {

  /** The {@code content_hash} of such a row. */
  public static final String MARK = "handled";

  private static final String KEY = " where consumer_group = ? and message_key = ?";

  /**
   * Takes a message from the group, in the handler's transaction.
   *
   * @return false if the handler has done so before
   * @throws ConflictingOutcomeException if the group has processed the message
   */
  public boolean claim(Connection connection, String group, String messageKey, byte[] content)
      throws SQLException {
    Dialect dialect = Dialect.of(connection);
    String insert =
        "insert into "
            + table
            + " (consumer_group, message_key, processed_at_ms, content_hash) values (?, ?, ?, ?)";
    if (dialect.tryInsert(connection, insert, group, messageKey, clock.millis(), MARK)) {
      return true;
    }
    String query = "select content_hash from " + table + KEY + dialect.withoutSnapshot();
    String hash = JournalKeys.sha256(content);
    // A row without a hash stands for any content.
    String known =
        Sql.on(connection)
            .query(query, row -> Objects.toString(row.getString(1), hash), group, messageKey)
            .stream()
            .findFirst()
            .orElseThrow(() ->
                new SQLException(
                    "the row of the message " + messageKey + " is not visible yet", "40001"));
    if (known.equals(hash)) {
      throw ConflictingOutcomeException.processed(group, messageKey);
    }
    // Another hash belongs to another message with this key, so the group refuses this one anyway.
    return !known.equals(MARK);
  }

  /** Returns a message to the group, in the transaction that then writes the group's own row. */
  public void release(Connection connection, String group, String messageKey) throws SQLException {
    String delete = "delete from " + table + KEY + " and content_hash = ?";
    Sql.on(connection).update(delete, group, messageKey, MARK);
  }
}
