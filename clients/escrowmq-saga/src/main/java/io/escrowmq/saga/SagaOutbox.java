package io.escrowmq.saga;

import io.escrowmq.light.Outgoing;
import java.sql.Connection;
import java.sql.SQLException;

/** Sends a message if and only if a database transaction commits, as {@code OutboxTable} does. */
@FunctionalInterface
public interface SagaOutbox {
  /** Writes the message in the connection's transaction, without a request to a server. */
  void send(Connection transaction, Outgoing message) throws SQLException;
}
