package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PostgresTransactionMark;
import io.escrowmq.tables.internal.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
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
 *       transaction. A savepoint from before the error is then missing. A {@link WatchedConnection}
 *       sets the savepoint only before a call whose rollback it could miss.
 * </ul>
 *
 * <p>One instance belongs to one transaction, and is confined to its thread.
 */
public final class SilentRollbackDetector implements TransactionSynchronization {

  private static final Logger log = LoggerFactory.getLogger(SilentRollbackDetector.class);

  private static final String SAVEPOINT = "savepoint escrowmq_unbroken";

  /** The error code of MariaDB and MySQL. */
  private static final int NO_SUCH_SAVEPOINT = 1305;

  private final Optional<CurrentTransaction> transaction = CurrentTransaction.find();
  private final Set<Connection> withSavepoint = Collections.newSetFromMap(new IdentityHashMap<>(2));
  private final Set<LazyTarget> lazyTargets = new HashSet<>();
  private final IdentityHashMap<Connection, DeferredStatement> deferredSavepoints =
      new IdentityHashMap<>(2);
  private boolean required;

  private SilentRollbackDetector() {}

  /**
   * Called when a transaction has begun. On MariaDB and MySQL, sets the savepoint whose absence
   * later reveals a rollback; behind a lazy connection proxy, before the first statement.
   */
  public static void onBegin(boolean readOnly) {
    connections(CurrentTransaction.find())
        .forEach((source, holder) -> {
          try {
            if (!readOnly || source instanceof LazyConnectionDataSourceProxy) {
              onBegin(source, holder, readOnly);
            }
          } catch (SQLException | RuntimeException e) {
            // The failure is only logged, because Spring would leave the transaction open if this
            // callback threw.
            log.warn(
                "A deadlock that the application catches in this transaction is not detected", e);
          }
        });
  }

  private static void onBegin(Object key, ConnectionHolder holder, boolean readOnly)
      throws SQLException {
    // In a listener or step, the inbox or step row reveals a rollback.
    boolean needed = !readOnly && !MethodTransaction.isBeginning();
    Connection connection = holder.getConnection();
    if (connection instanceof ConnectionProxy
        && key instanceof DataSource source
        && source.isWrapperFor(LazyConnectionDataSourceProxy.class)) {
      // Also if not needed, because an open EntityManager keeps its connection for later
      // transactions.
      LazyTarget target = LazyTarget.of(source.unwrap(LazyConnectionDataSourceProxy.class));
      if (needed) {
        current().lazyTargets.add(target);
      }
    } else if (!readOnly) {
      if (PooledConnections.correctAutoCommit(connection)) {
        connection.setAutoCommit(false);
      }
      if (needed && restartsSilently(connection)) {
        current().setSavepoint(connection);
      }
    }
  }

  static void beforeStatement(LazyTarget source, Connection connection) throws SQLException {
    SilentRollbackDetector detector =
        find().filter(it -> it.lazyTargets.contains(source)).orElse(null);
    if (detector != null && !detector.withSavepoint.contains(connection)) {
      detector.setSavepoint(connection);
    }
  }

  /** Returns whether the current transaction has a savepoint on a lazy proxy's connection. */
  static boolean watches(LazyTarget source, Connection connection) {
    return find()
        .filter(it -> it.lazyTargets.contains(source) && it.withSavepoint.contains(connection))
        .isPresent();
  }

  /** Removes the savepoint, and returns false if the database has lost it already. */
  static boolean releaseSavepoint(Connection connection) throws SQLException {
    try {
      execute(connection, "release " + SAVEPOINT);
      return true;
    } catch (SQLException e) {
      if (e.getErrorCode() != NO_SUCH_SAVEPOINT) {
        throw e;
      }
      return false;
    }
  }

  static void renewSavepoint(Connection connection) throws SQLException {
    execute(connection, SAVEPOINT);
  }

  /**
   * Schedules a check, just before the commit, that the database has not rolled the current
   * transaction back.
   */
  public static void require() {
    current().schedule();
  }

  /** Schedules the check for a method that has joined a completed transaction, and had no begin. */
  static void requireFromHere(Connection connection) throws SQLException {
    SilentRollbackDetector detector = current();
    if (detector.withSavepoint.isEmpty() && restartsSilently(connection)) {
      detector.setSavepoint(connection);
    }
    detector.schedule();
  }

  /**
   * Called after a statement has shown that the transaction is still intact. Schedules another
   * check just before the commit if other code could still break the transaction.
   *
   * @param commitFollows false if the caller has joined the transaction
   * @return false if a later rollback without an error would go unnoticed
   */
  static boolean verifiedSoFar(boolean commitFollows) throws SQLException {
    boolean settled =
        commitFollows
            && CurrentTransaction.find().filter(CurrentTransaction::hasPlainCommit).isPresent()
            && CurrentTransaction.callback(Object.class, it -> !(it instanceof PassiveCallback))
                .isEmpty();
    if (!settled && TransactionSynchronizationManager.isSynchronizationActive()) {
      SilentRollbackDetector verifier = current();
      for (ConnectionHolder holder : connections(verifier.transaction).values()) {
        Connection connection = holder.getConnection();
        // A caller that has joined has not verified the statements before its own.
        if (restartsSilently(connection) && (commitFollows || !verifier.hasSavepoint(connection))) {
          verifier.setSavepoint(connection);
        }
      }
      verifier.schedule();
      return !verifier.withSavepoint.isEmpty();
    }
    return settled;
  }

  private static Optional<SilentRollbackDetector> find() {
    return CurrentTransaction.callback(SilentRollbackDetector.class, any -> true);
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
      CurrentTransaction.runBeforeCommit(
          () -> verify(transaction.filter(it -> it.runAfterFlush(() -> verify(true))).isEmpty()));
    }
  }

  private boolean hasSavepoint(Connection connection) {
    return withSavepoint.contains(DataSourceUtils.getTargetConnection(connection));
  }

  private void setSavepoint(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      withSavepoint.add(DataSourceUtils.getTargetConnection(connection));
      cancelSavepoint(connection);
      Optional<WatchedConnection> watched =
          WatchedConnection.of(connection).filter(WatchedConnection::canDeferPrecaution);
      if (watched.isPresent()) {
        DeferredStatement savepoint = DeferredStatement.precaution(it -> execute(it, SAVEPOINT));
        deferredSavepoints.put(connection, watched.get().defer(savepoint));
      } else {
        execute(connection, SAVEPOINT);
      }
    }
  }

  /** Returns whether the savepoint was still deferred, which shows an intact transaction. */
  private boolean cancelSavepoint(Connection connection) {
    DeferredStatement savepoint = deferredSavepoints.remove(connection);
    return savepoint != null && WatchedConnection.of(connection).orElseThrow().cancel(savepoint);
  }

  private static boolean mayBeAborted(Connection connection) throws SQLException {
    Optional<WatchedConnection> watched = WatchedConnection.of(connection);
    return watched.isPresent()
        ? watched.get().isAborted()
        : Dialect.of(connection) == Dialect.POSTGRESQL
            && PostgresTransactionMark.mayBeAborted(connection);
  }

  /**
   * Throws {@link IllegalStateException} if the database has already ended the transaction. A
   * {@code TransactionException} would be wrong here: Spring would take it for a failed commit,
   * skip the rollback, and then commit by restoring auto-commit.
   *
   * @param last false if the check is repeated after JPA's final flush
   */
  private void verify(boolean last) {
    for (ConnectionHolder holder : connections(transaction).values()) {
      if (holder.isRollbackOnly()) {
        throw new IllegalStateException(
            "the transaction was marked as rollback-only during its commit, and is rolled back");
      }
      try {
        Connection connection = holder.getConnection();
        if (last && hasSavepoint(connection)) {
          if (!cancelSavepoint(connection)) {
            execute(connection, "release " + SAVEPOINT);
          }
        } else if (mayBeAborted(connection)) {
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

  /** Returns the JDBC connections that the current transaction commits, by their data source. */
  private static Map<Object, ConnectionHolder> connections(
      Optional<CurrentTransaction> transaction) {
    Map<Object, ConnectionHolder> found = new HashMap<>();
    TransactionSynchronizationManager.getResourceMap()
        .forEach((source, resource) -> {
          if (resource instanceof ConnectionHolder holder
              && holder.getConnectionHandle() != null
              && transaction.map(it -> it.commits(holder)).orElse(true)) {
            found.put(source, holder);
          }
        });
    return found;
  }

  static boolean restartsSilently(Connection connection) throws SQLException {
    return Dialect.of(WatchedConnection.forQueries(connection)) == Dialect.MYSQL;
  }

  private static boolean execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.execute(sql);
    }
  }
}
