package io.escrowmq.spring.internal.checkpoints;

import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.inbox.checkpoint.DerivedIds;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Registers the transaction of a listener or saga step with its checkpoints, and derives the ids of
 * the messages that the transaction sends. Confined to one thread, except that a JTA manager may
 * report the commit from another.
 */
public final class CheckpointedTransaction implements TransactionSynchronization, AutoCloseable {

  private static final ThreadLocal<CheckpointedTransaction> CURRENT = new ThreadLocal<>();

  /**
   * The packages whose transaction callbacks only manage resources, and run no application code.
   */
  private static final List<String> RESOURCE_PACKAGES =
      List.of(
          "io.escrowmq.spring.internal.",
          "org.springframework.jdbc.",
          "org.springframework.orm.",
          "org.springframework.cache.",
          "org.mybatis.");

  private final GroupSession session;
  private final Map<String, CheckpointSession.Transaction> byBroker = new HashMap<>();
  private final Map<String, Integer> sentByTopic = new HashMap<>();
  private Map<String, List<String>> keysByBroker = Map.of();
  private List<String> causes = List.of();
  private String tenant = "";
  private volatile boolean active;
  private volatile boolean committed;

  public CheckpointedTransaction(GroupSession session) {
    this.session = session;
  }

  /**
   * Returns the id for the next message that this thread sends. Returns empty unless the message
   * depends on the commit of a listener or step, because a failed attempt must not use the ids of
   * the successful one.
   */
  public static Optional<String> nextMessageId(String topic) {
    CheckpointedTransaction current = CURRENT.get();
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
    if (causes.size() > 1 && (!sentByTopic.isEmpty() || maySendInCallback())) {
      session.onSendFromBatch();
      throw new IllegalStateException(
          "with checkpoints, a batch listener that sends or has transaction callbacks receives one message at a time from here on, because a replay could form other batches");
    }
  }

  private static boolean maySendInCallback() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        && TransactionSynchronizationManager.getSynchronizations().stream()
            .map(it -> it.getClass().getName())
            .anyMatch(name -> RESOURCE_PACKAGES.stream().noneMatch(name::startsWith));
  }

  /** Called before the transaction's first statement, with the brokers of its messages. */
  public void begin(Connection connection, Set<String> brokers) throws SQLException {
    for (String broker : brokers) {
      CheckpointSession.Transaction begun = session.worker(broker).session().begin(connection);
      byBroker.put(broker, begun);
      tenant = begun.tenant();
    }
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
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
    if (committed || TransactionSynchronizationManager.isActualTransactionActive()) {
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
  @Override
  public void afterCommit() {
    if (!committed) {
      committed = true;
      byBroker.forEach((broker, it) -> it.committed(keysByBroker.getOrDefault(broker, List.of())));
    }
  }

  @Override
  public void afterCompletion(int status) {
    active = false;
    if (status != STATUS_COMMITTED) {
      causes = List.of();
    } else {
      afterCommit();
    }
  }

  @Override
  public void suspend() {
    active = false;
  }

  @Override
  public void resume() {
    active = !causes.isEmpty();
  }

  /** Runs before the application's callbacks, which may send. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void close() {
    CURRENT.remove();
  }
}
