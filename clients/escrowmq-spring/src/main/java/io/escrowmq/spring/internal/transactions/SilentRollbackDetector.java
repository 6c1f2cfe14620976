package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PostgresTransactionMark;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes a commit fail if the database has already rolled the transaction back, which happens
 * unnoticed when the application catches an SQL error:
 *
 * <ul>
 *   <li>PostgreSQL aborts the transaction after any error, and turns the commit into a rollback.
 *       The driver knows that state, and any further statement reveals it.
 *   <li>MariaDB and MySQL roll back after a deadlock, and run later statements in a new
 *       transaction. A savepoint from before the error is then missing.
 * </ul>
 *
 * <p>One instance belongs to one transaction, and is confined to its thread.
 */
public final class SilentRollbackDetector implements TransactionSynchronization {

  private static final Logger log = LoggerFactory.getLogger(SilentRollbackDetector.class);

  private static final String SAVEPOINT = "savepoint escrowmq_unbroken";

  private final Optional<CurrentTransaction> transaction = CurrentTransaction.find();
  private final Set<ConnectionHolder> withSavepoint =
      Collections.newSetFromMap(new IdentityHashMap<>());
  private boolean required;

  private SilentRollbackDetector() {}

  /**
   * Called when a read-write transaction has begun. On MariaDB and MySQL, sets the savepoint whose
   * absence later reveals a rollback. A lazy connection proxy is skipped, because a statement would
   * make the proxy acquire a connection.
   */
  public static void onBegin() {
    for (ConnectionHolder holder : connections(CurrentTransaction.find())) {
      try {
        Connection connection = holder.getConnection();
        if (connection instanceof ConnectionProxy) {
          continue;
        }
        if (PooledConnections.correctAutoCommit(connection)) {
          connection.setAutoCommit(false);
        }
        // In a listener or step, the inbox or step row reveals a rollback.
        if (!MethodTransaction.isBeginning() && restartsSilently(connection)) {
          current().setSavepoint(holder);
        }
      } catch (SQLException e) {
        // The failure is only logged, because Spring would leave the transaction open if this
        // callback threw.
        log.warn("A deadlock that the application catches in this transaction is not detected", e);
      }
    }
  }

  /**
   * Schedules a check, just before the commit, that the database has not rolled the current
   * transaction back.
   */
  public static void require() {
    current().schedule();
  }

  /**
   * Called after a statement has shown that the transaction is still intact. Schedules another
   * check just before the commit if before-commit callbacks could still break the transaction.
   */
  static void verifiedSoFar() throws SQLException {
    if (TransactionSynchronizationManager.isSynchronizationActive()
        && (hasApplicationCallbacks() || find().filter(it -> it.required).isPresent())) {
      SilentRollbackDetector verifier = current();
      for (ConnectionHolder holder : connections(verifier.transaction)) {
        if (restartsSilently(holder.getConnection())) {
          verifier.setSavepoint(holder);
        }
      }
      verifier.schedule();
    }
  }

  private static Optional<SilentRollbackDetector> find() {
    return TransactionSynchronizationManager.getSynchronizations().stream()
        .filter(SilentRollbackDetector.class::isInstance)
        .map(SilentRollbackDetector.class::cast)
        .findFirst();
  }

  private static SilentRollbackDetector current() {
    return find()
        .orElseGet(() -> {
          SilentRollbackDetector verifier = new SilentRollbackDetector();
          TransactionSynchronizationManager.registerSynchronization(verifier);
          return verifier;
        });
  }

  private void schedule() {
    if (!required) {
      required = true;
      CurrentTransaction.runBeforeCommit(this::verify);
    }
  }

  private void setSavepoint(ConnectionHolder holder) throws SQLException {
    execute(holder.getConnection(), SAVEPOINT);
    withSavepoint.add(holder);
  }

  /**
   * Throws {@link IllegalStateException} if the database has already ended the transaction. A
   * {@code TransactionException} would be wrong here: Spring would take it for a failed commit,
   * skip the rollback, and then commit by restoring auto-commit.
   */
  private void verify() {
    for (ConnectionHolder holder : connections(transaction)) {
      if (holder.isRollbackOnly()) {
        throw new IllegalStateException(
            "the transaction was marked as rollback-only during its commit, and is rolled back");
      }
      try {
        Connection connection = holder.getConnection();
        if (withSavepoint.remove(holder)) {
          execute(connection, "release " + SAVEPOINT);
        } else if (product(connection).contains("postgres")
            && PostgresTransactionMark.mayBeAborted(connection)) {
          execute(connection, "select 1");
        }
      } catch (SQLException e) {
        throw new IllegalStateException(
            "the transaction cannot commit, because the database has already ended it: the"
                + " application caught an SQL error such as a deadlock, or ran a statement that"
                + " commits implicitly. Let SQL errors propagate, or run the statement in a"
                + " REQUIRES_NEW transaction. The database reports: "
                + e.getMessage(),
            e);
      }
    }
  }

  private static boolean hasApplicationCallbacks() {
    return TransactionSynchronizationManager.getSynchronizations().stream()
        .anyMatch(callback ->
            !(callback instanceof CurrentTransaction
                || callback instanceof SilentRollbackDetector));
  }

  /** Returns the JDBC connections that the current transaction commits. */
  private static List<ConnectionHolder> connections(Optional<CurrentTransaction> transaction) {
    return TransactionSynchronizationManager.getResourceMap().values().stream()
        .filter(ConnectionHolder.class::isInstance)
        .map(ConnectionHolder.class::cast)
        .filter(holder -> holder.getConnectionHandle() != null)
        .filter(holder -> transaction.map(it -> it.commits(holder)).orElse(true))
        .toList();
  }

  private static boolean restartsSilently(Connection connection) throws SQLException {
    String product = product(connection);
    return (product.contains("mariadb") || product.contains("mysql"))
        && !connection.getAutoCommit();
  }

  private static String product(Connection connection) throws SQLException {
    return connection.getMetaData().getDatabaseProductName().toLowerCase(Locale.ROOT);
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
