package io.escrowmq.spring.internal.checkpoints;

import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.receiver.internal.ReplayableTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tells a {@link ReplayableTransaction} the events of Spring's transaction. */
public final class CheckpointedTransaction implements TransactionSynchronization, AutoCloseable {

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

  private final ReplayableTransaction transaction;

  public CheckpointedTransaction(GroupSession session) {
    this(new ReplayableTransaction(session, CheckpointedTransaction::maySendInCallback));
  }

  public CheckpointedTransaction(ReplayableTransaction transaction) {
    this.transaction = transaction;
  }

  private static boolean maySendInCallback() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        && TransactionSynchronizationManager.getSynchronizations().stream()
            .map(it -> it.getClass().getName())
            .anyMatch(name -> RESOURCE_PACKAGES.stream().noneMatch(name::startsWith));
  }

  public void begin(Connection connection, Set<String> brokers) throws SQLException {
    transaction.begin(connection, brokers);
    register();
  }

  /** Subscribes to the events of the current transaction. */
  public void register() {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
  }

  public void beforeCall(List<String> ids) {
    transaction.beforeCall(ids);
  }

  public void verify(Connection connection, Map<String, List<String>> keys) throws SQLException {
    transaction.verify(connection, keys);
  }

  public void verifyAfter(Exception failure) {
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      transaction.verifyAfter(failure);
    }
  }

  @Override
  public void afterCommit() {
    transaction.onCommit();
  }

  @Override
  public void afterCompletion(int status) {
    transaction.suspend();
    if (status == STATUS_COMMITTED) {
      transaction.onCommit();
    } else {
      transaction.onRollback();
    }
  }

  @Override
  public void suspend() {
    transaction.suspend();
  }

  @Override
  public void resume() {
    transaction.resume();
  }

  /** Runs before the application's callbacks, which may send. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void close() {
    transaction.close();
  }
}
