package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.InboxBatch;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.DeferredRow;
import io.escrowmq.spring.internal.transactions.WatchedConnection;
import io.escrowmq.tables.internal.GuardedInsert;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The inbox rows of one transaction of a listener. Confined to the transaction's thread. */
final class InboxRows {
  /** The SQLSTATE class "transaction rollback". */
  private static final String ROLLED_BACK = "40000";

  private final Inbox inbox;
  private final String group;
  private final List<IncomingMessage> messages;
  private final @Nullable InboxDeferral deferral;
  private @Nullable InboxBatch written;
  private @Nullable WatchedConnection watched;
  private @Nullable Deferred deferred;

  /**
   * Creates rows that are not written yet.
   *
   * @param deferral null unless the only message is delivered for the first time
   */
  InboxRows(
      Inbox inbox, String group, List<IncomingMessage> messages, @Nullable InboxDeferral deferral) {
    this.deferral = deferral;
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

  /** Writes or defers the rows, and returns the ids of the messages that the method must get. */
  Set<String> insert(Connection connection) throws SQLException {
    watched = CurrentTransaction.find().flatMap(CurrentTransaction::connection).orElse(null);
    if (deferral != null && watched != null && watched.canDefer()) {
      Optional<String> table = deferral.tableOf(connection);
      if (table.isPresent()) {
        deferred = new Deferred(deferral, table.get());
        watched.defer(deferred);
        return Set.of(messages.getFirst().id());
      }
    }
    written = insertNow(connection);
    return written.newKeys();
  }

  private InboxBatch insertNow(Connection connection) throws SQLException {
    Map<String, byte[]> bodies = new HashMap<>();
    for (IncomingMessage message : messages) {
      byte[] other = bodies.put(message.id(), message.body());
      if (other != null && !Arrays.equals(other, message.body())) {
        // One by one, the first message is processed, and the second is refused by the inbox.
        throw new IllegalStateException("two different messages have the id " + message.id());
      }
      if (ReceivedMessage.of(message)
          .received()
          .property(PropertyCodec.HANDLED_FOR)
          .filter(group::equals)
          .isPresent()) {
        inbox.handledRows().release(connection, group, message.id());
      }
    }
    return inbox.insertEach(connection, group, bodies);
  }

  /** Throws if the transaction has been rolled back since {@link #insert}. */
  void verify(Connection connection) throws SQLException {
    if (written != null) {
      written.verify(connection);
    } else if (deferred != null && watched != null) {
      watched.requireNoEnd();
    }
  }

  /**
   * Returns whether the row was deferred and never stored. The transaction has then not committed,
   * and the method may have received a duplicate.
   */
  boolean isUnwritten() {
    return deferred != null && written == null && !deferred.sent;
  }

  /** Returns whether the table's name has led to another table at the commit. */
  boolean hasMissedTable() {
    return deferred != null && deferred.missedTable;
  }

  Set<String> writtenIds() {
    return written == null ? Set.of() : written.newKeys();
  }

  /** Returns whether the transaction has ended, and may have been committed before its end. */
  boolean mayBeCommitted() {
    return !writtenIds().isEmpty()
        && watched != null
        && watched.isOpaque()
        && !TransactionSynchronizationManager.isActualTransactionActive();
  }

  /** The row of the only message. */
  private final class Deferred implements DeferredRow {

    private final InboxDeferral owner;
    private final GuardedInsert statement;
    private boolean sent;
    private boolean missedTable;

    Deferred(InboxDeferral owner, String table) {
      IncomingMessage message = messages.getFirst();
      this.owner = owner;
      this.statement = inbox.guardedInsert(group, message.id(), message.body(), table);
    }

    @Override
    public void write(Connection connection) throws SQLException {
      InboxBatch batch = insertNow(connection);
      if (batch.newKeys().isEmpty()) {
        throw new SQLException(
            "the group " + group + " has already processed the id " + messages.getFirst().id(),
            ROLLED_BACK);
      }
      written = batch;
    }

    @Override
    public GuardedInsert beforeCommit() {
      sent = true;
      return statement;
    }

    @Override
    public void onRefusal(SQLException failure) {
      sent = false;
      missedTable = GuardedInsert.WRONG_TABLE.equals(failure.getSQLState());
      owner.onRefusal(failure);
    }
  }
}
