package io.escrowmq.receiver.internal;

import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.inbox.checkpoint.DerivedIds;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Registers the transaction of a listener or saga step with its checkpoints, and derives the ids of
 * the messages that the transaction sends. Confined to one thread, except that a JTA manager may
 * report the commit from another.
 */
public final class ReplayableTransaction implements AutoCloseable {

  private static final ThreadLocal<ReplayableTransaction> CURRENT = new ThreadLocal<>();

  private final GroupSession session;
  private final BooleanSupplier maySendInCallback;
  private final Map<String, CheckpointSession.Transaction> byBroker = new HashMap<>();
  private final Map<String, Integer> sentByTopic = new HashMap<>();
  private Map<String, List<String>> keysByBroker = Map.of();
  private List<String> causes = List.of();
  private String tenant = "";
  private volatile boolean active;
  private volatile boolean committed;

  /**
   * Creates a transaction that has not begun.
   *
   * @param maySendInCallback whether the application's code will run at or after the commit
   */
  public ReplayableTransaction(GroupSession session, BooleanSupplier maySendInCallback) {
    this.session = session;
    this.maySendInCallback = maySendInCallback;
  }

  /**
   * Returns the id for the next message that this thread sends. Returns empty unless the message
   * depends on the commit of a listener or step, because a failed attempt must not use the ids of
   * the successful one.
   */
  public static Optional<String> nextMessageId(String topic) {
    ReplayableTransaction current = CURRENT.get();
    return current == null || !(current.active || current.committed)
        ? Optional.empty()
        : current.derive(topic);
  }

  private Optional<String> derive(String topic) {
    int number = sentByTopic.merge(topic, 1, Integer::sum) - 1;
    if (causes.size() == 1) {
      return Optional.of(DerivedIds.of(session.group(), tenant, causes.get(0), topic, number));
    }
    session.onSendFromBatch();
    if (!committed) {
      requireNoSendFromBatch();
    }
    return Optional.empty();
  }

  private void requireNoSendFromBatch() {
    if (causes.size() > 1 && (!sentByTopic.isEmpty() || maySendInCallback.getAsBoolean())) {
      session.onSendFromBatch();
      throw new IllegalStateException(
          "with checkpoints, a batch listener that sends or has transaction callbacks receives one message at a time from here on, because a replay could form other batches");
    }
  }

  /** Called before the transaction's first statement, with the brokers of its messages. */
  public void begin(Connection connection, Set<String> brokers) throws SQLException {
    for (String broker : brokers) {
      CheckpointSession.Transaction begun = session.worker(broker).session().begin(connection);
      byBroker.put(broker, begun);
      tenant = begun.tenant();
    }
    CURRENT.set(this);
  }

  /** Called before the application's method, with the ids of the messages that it receives. */
  public void beforeCall(List<String> ids) {
    causes = ids;
    sentByTopic.clear();
    active = true;
  }

  /** Called when only the commit remains, with the keys of the transaction's rows by broker. */
  public void verify(Connection connection, Map<String, List<String>> keys) throws SQLException {
    requireNoSendFromBatch();
    for (CheckpointSession.Transaction transaction : byBroker.values()) {
      transaction.verify(connection);
    }
    keysByBroker = keys;
  }

  /** Throws if the failure may be the result of a restore, and so must not count as an attempt. */
  public void verifyAfter(Exception failure) {
    if (committed) {
      return;
    }
    try {
      for (CheckpointSession.Transaction transaction : byBroker.values()) {
        transaction.verifyAfterFailure();
      }
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }

  /** Records the commit. Further calls have no effect. */
  public void onCommit() {
    if (!committed) {
      committed = true;
      byBroker.forEach((broker, it) -> it.committed(keysByBroker.getOrDefault(broker, List.of())));
    }
  }

  public void onRollback() {
    causes = List.of();
  }

  public void suspend() {
    active = false;
  }

  public void resume() {
    active = !causes.isEmpty();
  }

  @Override
  public void close() {
    CURRENT.remove();
  }
}
