package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.SqlErrors;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Commits a write while the thread has no open transaction. A callback uses the connection of its
 * completed transaction, which belongs to the right tenant and may be the pool's last one.
 */
public final class OwnTransaction<T> {

  private static final Logger log = LoggerFactory.getLogger(OwnTransaction.class);
  private static final int VALID_SECONDS = 1;

  /** The write may be committed. After any other exception, the write is not committed. */
  public static final class InDoubtException extends SQLException {
    private static final long serialVersionUID = 1L;

    private InDoubtException(SQLException cause) {
      super("the commit has failed, and its outcome is unknown: " + cause.getMessage(), cause);
    }
  }

  private final Action<T> write;
  private boolean committing;
  private boolean mayBeReplica;

  OwnTransaction(Action<T> write) {
    this.write = write;
  }

  T run(DataSource source) throws SQLException {
    boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    // A routing data source may select a replica by this flag.
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try {
      return commitOnAnyConnection(source);
    } catch (SQLException e) {
      throw committing ? new InDoubtException(e) : e;
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
    }
  }

  private T commitOnAnyConnection(DataSource source) throws SQLException {
    Connection reclaimed = null;
    try {
      ConnectionHolder holder = CurrentTransaction.reclaim(source).orElse(null);
      if (holder != null) {
        reclaimed = holder.getConnection();
        return commit(reclaimed, holder);
      }
    } catch (SQLException | IllegalStateException e) {
      if (committing || (!mayBeReplica && reclaimed != null && reclaimed.isValid(VALID_SECONDS))) {
        throw e;
      }
      log.debug("The thread's connection cannot write; another connection is used", e);
    }
    try (Connection connection = source.getConnection()) {
      return commit(connection, null);
    }
  }

  private T commit(Connection connection, @Nullable ConnectionHolder holder) throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    mayBeReplica = connection.isReadOnly();
    if (mayBeReplica) {
      // Spring does the same after the callbacks.
      connection.setReadOnly(false);
    }
    connection.setAutoCommit(false);
    // The application's callbacks may have uncommitted writes on this connection.
    Savepoint before = holder == null || autoCommit ? null : savepoint(connection);
    try {
      T result = write.apply(connection);
      if (before != null && CurrentTransaction.phase(holder) == CurrentTransaction.Phase.REJOINED) {
        SilentRollbackDetector.requireFromHere(connection);
        commitOnReturn(connection);
        return result;
      }
      committing = true;
      connection.commit();
      connection.setAutoCommit(autoCommit);
      return result;
    } catch (SQLException | RuntimeException e) {
      if (before == null || committing || SqlErrors.isReadOnly(e)) {
        PooledConnections.rollBack(connection, autoCommit, e);
      } else {
        connection.rollback(before);
      }
      throw e;
    }
  }

  private static Savepoint savepoint(Connection connection) throws SQLException {
    try {
      return connection.setSavepoint();
    } catch (SQLException e) {
      if (MethodReturnCallback.isRegistered()) {
        throw e; // a rollback would hide the loss of the method's earlier rows
      }
      log.debug("An earlier error of a callback has aborted the connection's transaction", e);
      connection.rollback();
      return connection.setSavepoint();
    }
  }

  /** Lets a row share the outcome of the other statements of a rejoined method. */
  private static void commitOnReturn(Connection connection) {
    MethodReturnCallback.register(() -> {
      try {
        connection.commit();
      } catch (SQLException e) {
        throw new TransactionSystemException("the messages of a callback may be lost", e);
      }
    });
  }
}
