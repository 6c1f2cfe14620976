package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.SqlErrors;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Commits a write while the thread has no open transaction. A callback uses the connection of its
 * completed transaction, which belongs to the right tenant and may be the pool's last one.
 */
public final class OwnTransaction<T> {

  private static final Logger log = LoggerFactory.getLogger(OwnTransaction.class);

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
    try {
      if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
          && holder.getConnectionHandle() != null
          && CurrentTransaction.reclaim(holder)) {
        return commit(holder.getConnection());
      }
    } catch (SQLException | IllegalStateException e) {
      boolean broken = e instanceof SQLException error && !SqlErrors.isMissingTable(error);
      if (committing || !(broken || mayBeReplica)) {
        throw e;
      }
      log.debug("The thread's connection cannot write; another connection is used", e);
    }
    try (Connection connection = source.getConnection()) {
      return commit(connection);
    }
  }

  private T commit(Connection connection) throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    mayBeReplica = connection.isReadOnly();
    if (mayBeReplica) {
      // Spring does the same after the callbacks.
      connection.setReadOnly(false);
    }
    connection.setAutoCommit(false);
    try {
      T result = write.apply(connection);
      committing = true;
      connection.commit();
      connection.setAutoCommit(autoCommit);
      return result;
    } catch (SQLException | RuntimeException e) {
      PooledConnections.rollBack(connection, autoCommit, e);
      throw e;
    }
  }
}
