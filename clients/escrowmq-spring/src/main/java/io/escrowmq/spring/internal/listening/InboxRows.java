package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.InboxBatch;
import io.escrowmq.inbox.ReusedKeyException;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.transactions.DeferrableTable;
import io.escrowmq.spring.internal.transactions.DeferredStatement;
import io.escrowmq.spring.internal.transactions.DeferredStatement.State;
import io.escrowmq.spring.internal.transactions.WatchedConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The inbox rows of one transaction of a listener. Confined to the transaction's thread. */
final class InboxRows {

  /** The SQLSTATE class "transaction rollback". */
  private static final String ROLLED_BACK = "40000";

  private final Inbox inbox;
  private final String group;
  private final List<IncomingMessage> messages;
  private final @Nullable DeferrableTable deferrable;
  private @Nullable InboxBatch written;
  private @Nullable DeferredStatement deferred;

  /** Stays pending while MySQL cannot have rolled the rows back. */
  private @Nullable DeferredStatement rollbackWatch;

  /**
   * Creates rows that are not written yet.
   *
   * @param deferrable null unless the only message is delivered for the first time
   */
  InboxRows(
      Inbox inbox,
      String group,
      List<IncomingMessage> messages,
      @Nullable DeferrableTable deferrable) {
    this.inbox = inbox;
    this.group = group;
    this.messages = messages;
    this.deferrable = deferrable;
  }

  String group() {
    return group;
  }

  List<IncomingMessage> messages() {
    return messages;
  }

  /** Writes or defers the rows, and returns the ids of the messages that the method must get. */
  Set<String> insert(Connection connection) throws SQLException {
    WatchedConnection watched = WatchedConnection.of(connection).orElse(null);
    if (watched != null && deferrable != null && defer(watched, deferrable)) {
      return Set.of(messages.get(0).id());
    }
    Set<String> newIds = WatchedConnection.runPlain(connection, this::write);
    if (watched != null && watched.canDeferPrecaution()) {
      rollbackWatch = watched.defer(DeferredStatement.precaution(unused -> true));
    }
    return newIds;
  }

  private boolean defer(WatchedConnection watched, DeferrableTable table) throws SQLException {
    Optional<DeferrableTable.Target> target = table.targetOn(watched);
    if (target.isPresent()) {
      IncomingMessage message = messages.get(0);
      deferred =
          watched.defer(
              DeferredStatement.last(
                  inbox.guardedInsert(group, message.id(), message.body(), target.get().name()),
                  this::writeNew,
                  table::onFailure));
    }
    return target.isPresent();
  }

  private boolean writeNew(Connection connection) throws SQLException {
    String duplicate =
        "the group " + group + " has already processed the id " + messages.get(0).id();
    try {
      if (write(connection).isEmpty()) {
        throw new SQLException(duplicate, ROLLED_BACK);
      }
      return true;
    } catch (ReusedKeyException e) {
      throw new SQLException(duplicate, ROLLED_BACK, e);
    }
  }

  private Set<String> write(Connection connection) throws SQLException {
    Map<String, byte[]> bodies = new HashMap<>();
    for (IncomingMessage message : messages) {
      byte[] other = bodies.put(message.id(), message.body());
      if (other != null && !Arrays.equals(other, message.body())) {
        // One by one, the first message is processed, and the second is refused by the inbox.
        throw new IllegalStateException("two different messages have the id " + message.id());
      }
    }
    InboxBatch batch = inbox.insertEach(connection, group, bodies);
    written = batch;
    return batch.newKeys();
  }

  /** Throws if the transaction has been rolled back since {@link #insert}. */
  void verify(Connection connection) throws SQLException {
    if (deferred != null && deferred.state() != State.SENT) {
      if (deferred.state() != State.PENDING
          || WatchedConnection.of(connection).orElseThrow().isAborted()) {
        throw new SQLException(
            "the transaction of the message "
                + messages.get(0).id()
                + " was rolled back or ended early, so the message has not been processed. This"
                + " happens when the work catches an SQL error and continues: let the error"
                + " propagate, or avoid it",
            ROLLED_BACK);
      }
    } else if (written != null
        && (rollbackWatch == null || rollbackWatch.state() != State.PENDING)) {
      written.verify(WatchedConnection.forQueries(connection));
    }
  }

  /**
   * Returns whether the row was deferred and never written. The transaction has then not committed,
   * and the method may have received a duplicate.
   */
  boolean isUnwritten() {
    return deferred != null && deferred.state() != State.SENT && deferred.state() != State.IN_DOUBT;
  }

  boolean hasFailedDeferredInsert() {
    return deferred != null && deferred.state() == State.FAILED;
  }
}
