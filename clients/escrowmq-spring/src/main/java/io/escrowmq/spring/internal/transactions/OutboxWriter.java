package io.escrowmq.spring.internal.transactions;

import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.tables.internal.GuardedInsert;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Writes the rows of messages that have waited in a {@link WatchedConnection}. */
public interface OutboxWriter {

  /** Writes a row that cannot wait for the commit. Locks its ordering key until the commit. */
  void writeEarly(Connection connection, MessageDraft message);

  /**
   * Writes rows as the last step before the commit.
   *
   * @param pipelined whether statements can share the round trip of the commit
   * @return the statements for that round trip, which have not run
   */
  List<GuardedInsert> writeLast(
      Connection connection, List<MessageDraft> messages, boolean pipelined);

  /** Returns the exception for a statement of {@link #writeLast} that the database has refused. */
  RuntimeException onRefusal(List<MessageDraft> messages, SQLException failure);
}
