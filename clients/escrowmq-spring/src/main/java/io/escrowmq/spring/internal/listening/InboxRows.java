package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.InboxBatch;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.WatchedConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The inbox rows of one transaction of a listener. Confined to the transaction's thread. */
final class InboxRows {
  private final Inbox inbox;
  private final String group;
  private final List<IncomingMessage> messages;
  private @Nullable InboxBatch written;
  private @Nullable WatchedConnection watched;

  InboxRows(Inbox inbox, String group, List<IncomingMessage> messages) {
    this.inbox = inbox;
    this.group = group;
    this.messages = messages;
  }

  String group() {
    return group;
  }

  List<IncomingMessage> messages() {
    return messages;
  }

  /** Writes the rows, and returns the ids of the messages that the method must get. */
  Set<String> insert(Connection connection) throws SQLException {
    Map<String, byte[]> bodies = new HashMap<>();
    for (IncomingMessage message : messages) {
      byte[] other = bodies.put(message.id(), message.body());
      if (other != null && !Arrays.equals(other, message.body())) {
        // One by one, the first message is processed, and the second is refused by the inbox.
        throw new IllegalStateException("two different messages have the id " + message.id());
      }
    }
    watched = CurrentTransaction.find().flatMap(CurrentTransaction::connection).orElse(null);
    InboxBatch batch = inbox.insertEach(connection, group, bodies);
    written = batch;
    return batch.newKeys();
  }

  /** Throws if the transaction has been rolled back since {@link #insert}. */
  void verify(Connection connection) throws SQLException {
    if (written != null) {
      written.verify(connection);
    }
  }

  /** Returns whether the transaction has ended, and may have been committed before its end. */
  boolean mayBeCommitted() {
    return written != null
        && !written.newKeys().isEmpty()
        && watched != null
        && watched.isOpaque()
        && !TransactionSynchronizationManager.isActualTransactionActive();
  }
}
