package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.tables.PooledConnections;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.sql.Types;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Inserts one row per message in the transaction itself; see {@code docs/enqueue.md}.
 *
 * @param table present if rows may be inserted directly, without calling {@code escrowmq_send}
 */
public record EnqueuePath(BusinessDatabase database, Optional<IntakeTable> table)
    implements CommitPath.Participant {

  /**
   * Calls the function {@code escrowmq_send}. The parameters are the topic, body, keys, tag, header
   * names, header values, ordering key and delivery time.
   */
  private static final String SEND =
      "select escrowmq_send(?, ?, message_keys => ?, tags => ?, properties => jsonb_object(?, ?),"
          + " ordering_key => ?, deliver_at => ?)";

  @Override
  public void add(MessageDraft message) {
    write(
        message,
        connection -> {
          if (isDirect(message)) {
            table.orElseThrow().add(connection, message);
          } else {
            send(connection, message);
          }
          return message;
        });
  }

  @Override
  public String addForId(MessageDraft message) {
    return write(
        message,
        connection ->
            isDirect(message)
                ? table.orElseThrow().addForId(connection, message)
                : send(connection, message));
  }

  private boolean isDirect(MessageDraft message) {
    return table.isPresent() && IntakeTable.accepts(message);
  }

  private <T> T write(MessageDraft message, PooledConnections.Action<T> writing) {
    if (message.priority() != null) {
      // The application cannot know whether the server that reads the row has priorities.
      throw new IllegalStateException(
          message
              + " has a priority, which escrowmq_send does not take; omit the priority, or set"
              + " escrowmq.client.transactions to half or outbox");
    }
    try {
      return database.access().inTransaction(writing);
    } catch (SQLException e) {
      throw new SendFailedException(
          message + " was not accepted by escrowmq_send: " + e.getMessage(), e);
    }
  }

  /**
   * Inserts a message through {@code escrowmq_send}, which validates it, and returns the message
   * id.
   */
  private static String send(Connection connection, MessageDraft message) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(SEND)) {
      statement.setString(1, message.topic());
      statement.setBytes(2, message.bytes());
      statement.setString(3, message.joinedKeys());
      statement.setString(4, message.tag());
      setHeaders(statement, 5, message.headers());
      statement.setString(7, message.orderingKey());
      if (message.deliverAt() == null) {
        statement.setNull(8, Types.TIMESTAMP_WITH_TIMEZONE);
      } else {
        statement.setTimestamp(8, Timestamp.from(message.deliverAt()));
      }
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return row.getString(1);
      }
    }
  }

  /**
   * Binds the header names and values. Without headers both are null, because the function would
   * spend time inspecting an empty object.
   */
  static void setHeaders(PreparedStatement statement, int at, Map<String, String> headers)
      throws SQLException {
    if (headers.isEmpty()) {
      statement.setNull(at, Types.ARRAY);
      statement.setNull(at + 1, Types.ARRAY);
      return;
    }
    Connection connection = statement.getConnection();
    List<String> names = List.copyOf(headers.keySet());
    statement.setArray(at, connection.createArrayOf("text", names.toArray()));
    statement.setArray(
        at + 1, connection.createArrayOf("text", names.stream().map(headers::get).toArray()));
  }
}
