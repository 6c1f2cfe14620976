package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Commits a write while the thread has no open transaction. */
final class OwnTransaction {
  private static final Logger log = LoggerFactory.getLogger(OwnTransaction.class);
  private static final int VALID_SECONDS = 1;

  private OwnTransaction() {}

  /**
   * Writes and commits. A callback uses the connection of its completed transaction, which belongs
   * to the right tenant and may be the pool's last one.
   */
  static <T> T run(DataSource source, Action<T> write) throws SQLException {
    boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    // A routing data source may select a replica by this flag.
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try {
      Optional<Connection> completed = CurrentTransaction.completedConnection(source);
      try {
        if (completed.isPresent() && prepare(completed.get())) {
          return WorkTransaction.run(completed.get(), write::apply);
        }
      } catch (SQLException | RuntimeException e) {
        if (!SqlErrors.isReadOnly(e)) {
          throw e;
        }
        log.debug("The thread's connection leads to a replica; another connection is used", e);
      }
      return WorkTransaction.run(source, write::apply, () -> {});
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
    }
  }

  /** Returns false if the connection is broken. */
  private static boolean prepare(Connection connection) throws SQLException {
    if (connection.isClosed() || !connection.isValid(VALID_SECONDS)) {
      return false;
    }
    boolean readOnly = connection.isReadOnly();
    // An earlier callback may have begun the connection's next transaction, or aborted it.
    if (!connection.getAutoCommit()
        && (readOnly
            || (Dialect.of(connection) == Dialect.POSTGRESQL
                && TransactionProof.abortionOf(connection).isPresent()))) {
      connection.rollback();
    }
    if (readOnly) {
      connection.setReadOnly(false); // Spring does the same after the callbacks
    }
    return true;
  }
}
