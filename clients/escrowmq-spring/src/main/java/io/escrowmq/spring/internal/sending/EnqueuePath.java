package io.escrowmq.spring.internal.sending;

import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Inserts one row per message in the transaction itself; see {@code docs/reference/enqueue.md}.
 *
 * @param table present if rows may be inserted directly, without calling {@code escrowmq_send}
 */
public record EnqueuePath(BusinessDatabase database, Optional<IntakeTable> table)
    implements CommitPath.Participant {

  /**
   * Calls the function {@code escrowmq_send}. The parameters are {@link IntakeTable#valuesOf} and
   * the delivery time.
   */
  private static final String SEND =
      "select escrowmq_send(?, ?, message_keys => ?, tags => ?, ordering_key => ?,"
          + " properties => jsonb_object(?::text[], ?::text[]), deliver_at => ?::timestamptz)";

  @Override
  public void add(MessageDraft message) {
    write(message, false);
  }

  @Override
  public String addForId(MessageDraft message) {
    return write(message, true);
  }

  private String write(MessageDraft message, boolean needsId) {
    String id = message.id();
    if (id == null || !DerivedIds.isDerived(id)) {
      return insert(message, needsId);
    }
    // The table has no column for an id, so the server takes a derived id from this property.
    Map<String, String> headers = new HashMap<>(message.headers());
    headers.put("EMQ_DERIVED_ID", id);
    insert(message.withHeaders(headers), false);
    return id;
  }

  private String insert(MessageDraft message, boolean needsId) {
    if (message.priority() != null) {
      // The application cannot know whether the server that reads the row has priorities.
      throw new IllegalStateException(
          message
              + " has a priority, which escrowmq_send does not take; omit the priority, or set"
              + " escrowmq.client.transactions to half or outbox");
    }
    try {
      return database
          .access()
          .write(connection ->
              table.isPresent() && IntakeTable.accepts(message)
                  ? table.get().add(connection, message, needsId)
                  : send(connection, message));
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
    List<@Nullable Object> values = IntakeTable.valuesOf(connection, withDelayHeader(message));
    values.add(message.deliverAt() == null ? null : Timestamp.from(message.deliverAt().time()));
    return Sql.on(connection).texts(SEND, values.toArray()).get(0);
  }

  /** The function has no parameter for a delay, but accepts its property. */
  private static MessageDraft withDelayHeader(MessageDraft message) {
    if (message.deliverAt() == null) {
      return message;
    }
    Map<String, String> headers = new HashMap<>(message.headers());
    PropertyCodec.find(message.withHeaders(Map.of()).properties(), PropertyCodec.DELAY_MS)
        .ifPresent(delayMs -> headers.put(PropertyCodec.DELAY_MS, delayMs));
    return message.withHeaders(headers);
  }
}
