package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection of one transaction, with the {@link DeferredStatement}s that wait for its commit
 * (docs/internals/adr/0042-inserts-travel-with-the-commit.md). {@link WatchingProxy} reports the
 * calls of the application and of the transaction manager. Confined to the transaction's thread.
 */
public final class WatchedConnection {

  private static final Logger log = LoggerFactory.getLogger(WatchedConnection.class);

  /** Each number of inserts is another entry in the driver's cache of statements. */
  private static final int MAX_PENDING = 8;

  /** The SQLSTATE class "transaction rollback". */
  private static final String ROLLED_BACK = "40000";

  private final Connection target;
  private final DriverConnection driver;
  private final List<DeferredStatement> pending = new ArrayList<>(2);
  private boolean watching = true;

  /**
   * The failure of a deferred statement, or the loss of an inbox row. It prevents further
   * statements and commits until the manager has ended the transaction, because an application that
   * calls {@code rollback()} itself could otherwise commit the work of a duplicate.
   */
  private @Nullable SQLException failure;

  private WatchedConnection(Connection target, DriverConnection driver) {
    this.target = target;
    this.driver = driver;
  }

  /**
   * Replaces the connection of a transaction that a {@code DataSourceTransactionManager} has just
   * begun.
   *
   * @param key the manager's data source
   * @param isNew tests whether the transaction itself has bound a resource
   * @return empty if the pool or the driver is not known
   */
  public static Optional<WatchedConnection> install(
      TransactionExecution execution, Object key, Predicate<Object> isNew) {
    if (!(execution instanceof DefaultTransactionStatus status
        && status.getTransaction() instanceof JdbcTransactionObjectSupport transaction
        && isNew.test(transaction.getConnectionHolder()))) {
      return Optional.empty();
    }
    ConnectionHolder original = transaction.getConnectionHolder();
    Connection target = original.getConnection();
    Optional<WatchedConnection> watched;
    try {
      watched = DriverConnection.behind(target).map(it -> new WatchedConnection(target, it));
    } catch (SQLException e) {
      log.debug("The connection is broken; its first statement reports the failure", e);
      return Optional.empty();
    }
    watched.ifPresent(it -> {
      ConnectionHolder holder = new ConnectionHolder(WatchingProxy.create(it), true);
      holder.setSynchronizedWithTransaction(true);
      if (original.getDeadline() != null) {
        holder.setTimeoutInMillis(
            original.getDeadline().toInstant().toEpochMilli() - System.currentTimeMillis());
      }
      transaction.setConnectionHolder(holder);
      TransactionSynchronizationManager.unbindResource(key);
      TransactionSynchronizationManager.bindResource(key, holder);
    });
    return watched;
  }

  /** Returns the instance behind a transaction's connection; empty if there is none. */
  public static Optional<WatchedConnection> of(Connection connection) {
    return Optional.ofNullable(WatchingProxy.watchedBehind(connection));
  }

  /** Returns a connection for queries that may overtake deferred statements. */
  public static Connection forQueries(Connection connection) {
    return of(connection).map(WatchedConnection::target).orElse(connection);
  }

  /** Runs EscrowMQ's own plain statements, whose use of the driver would end the watch. */
  public static <T> T runPlain(Connection connection, Action<T> statements) throws SQLException {
    WatchedConnection watched = WatchingProxy.watchedBehind(connection);
    if (watched == null) {
      return statements.apply(connection);
    }
    watched.beforeStatement(true);
    try {
      return statements.apply(watched.target);
    } catch (SQLException e) {
      watched.onError(e);
      throw e;
    }
  }

  /** Returns the pool's connection, whose calls are not watched. */
  public Connection target() {
    return target;
  }

  /** Returns whether PostgreSQL has aborted the transaction after an error. */
  public boolean isAborted() {
    return driver.isAborted();
  }

  /** Returns whether an insert can be deferred. MySQL's drivers send each statement alone. */
  public boolean canDeferInsert() {
    return driver.isPostgres() && canDefer() && !isAborted();
  }

  /** Returns whether a {@linkplain DeferredStatement#precaution precaution} can be deferred. */
  public boolean canDeferPrecaution() {
    return !driver.isPostgres() && canDefer();
  }

  private boolean canDefer() {
    return watching && failure == null && pending.size() < MAX_PENDING;
  }

  /** Adds a statement, after {@link #canDeferInsert} or {@link #canDeferPrecaution}. */
  public DeferredStatement defer(DeferredStatement statement) {
    pending.add(statement);
    return statement;
  }

  /** Withdraws a statement, and returns false if the statement is not pending any more. */
  public boolean cancel(DeferredStatement statement) {
    return pending.remove(statement);
  }

  /**
   * Called before the application executes a statement.
   *
   * @param plain whether the statement can end or undo the transaction only by throwing
   */
  void beforeStatement(boolean plain) throws SQLException {
    requireNoFailure();
    runPending(it -> !plain || it.keepsOrder());
  }

  /** Called before a call that sets or returns to a savepoint, or changes the session. */
  void beforeChange() throws SQLException {
    runPending(any -> true);
  }

  /** Called before another transaction begins, which must follow this transaction's inserts. */
  void beforeSuspend() throws SQLException {
    requireNoFailure();
    runPending(it -> it.insert() != null);
  }

  /** Called before the application receives an object of the driver, whose calls nobody sees. */
  void stopWatching() throws SQLException {
    watching = false;
    beforeChange();
  }

  /** Called after a statement has thrown. */
  void onError(SQLException error) {
    if (!pending.isEmpty() && driver.mayHaveRolledBack(error)) {
      dropPending();
    }
  }

  private void runPending(Predicate<DeferredStatement> filter) throws SQLException {
    if (pending.isEmpty()) {
      return;
    }
    if (isAborted()) {
      // Every savepoint is older than the pending outbox rows, so a rollback would undo them. An
      // inbox row stays and fails below, because a duplicate may have caused the error.
      pending.stream().filter(DeferredStatement::keepsOrder).forEach(DeferredStatement::drop);
      pending.removeIf(DeferredStatement::keepsOrder);
    }
    for (DeferredStatement statement : List.copyOf(pending)) {
      if (filter.test(statement)) {
        pending.remove(statement);
        runAlone(statement);
      }
    }
  }

  private void runAlone(DeferredStatement statement) throws SQLException {
    try {
      statement.runAlone(target);
    } catch (SQLException e) {
      dropPending();
      failure = e;
      throw refusal(e);
    }
  }

  private void requireNoFailure() throws SQLException {
    if (failure != null) {
      throw refusal(failure);
    }
  }

  private static SQLException refusal(SQLException cause) {
    return new SQLException(
        "the transaction cannot commit, because the deferred row of a message could not be written"
            + " (docs/reference/spring.md, Round trips): "
            + cause.getMessage(),
        cause.getSQLState(),
        cause.getErrorCode(),
        cause);
  }

  /**
   * Sends the pending inserts and the commit in one round trip. Any failure ends the transaction.
   */
  void commit() throws SQLException {
    List<DeferredStatement> inserts = new ArrayList<>(pending);
    inserts.removeIf(it -> it.insert() == null);
    pending.removeAll(inserts);
    try {
      requireNoFailure();
      if (!inserts.isEmpty()) {
        insertAndCommit(inserts);
      }
    } catch (SQLException e) {
      if (failure == null && inserts.stream().anyMatch(DeferredStatement::isInboxRow)) {
        failure = e;
      }
      try {
        rollback();
      } catch (SQLException broken) {
        e.addSuppressed(broken);
      }
      throw e;
    }
    onEnd();
    // After insertAndCommit, the driver knows that no transaction is open, and sends nothing.
    target.commit();
  }

  private void insertAndCommit(List<DeferredStatement> statements) throws SQLException {
    StringBuilder sql = new StringBuilder();
    List<Object> values = new ArrayList<>();
    for (DeferredStatement statement : statements) {
      GuardedInsert insert = Objects.requireNonNull(statement.insert());
      sql.append(insert.sql()).append("; ");
      values.addAll(insert.values());
      statement.markInDoubt();
    }
    try {
      Sql.on(target).run(sql + "commit", PreparedStatement::execute, values.toArray());
      statements.forEach(DeferredStatement::markSent);
    } catch (SQLException e) {
      // After a failed insert, PostgreSQL skips the commit, and reports an aborted transaction. Any
      // other failure belongs to the commit, and may leave its outcome unknown.
      if (!isAborted()) {
        throw e;
      }
      statements.forEach(it -> it.fail(e));
      throw refusal(e);
    }
  }

  void rollback() throws SQLException {
    if (failure == null && pending.stream().anyMatch(DeferredStatement::isInboxRow)) {
      failure = new SQLException("the transaction was rolled back", ROLLED_BACK);
    }
    onEnd();
    target.rollback();
  }

  /** Called when the manager has ended the transaction, before the application's callbacks. */
  void afterCompletion() {
    failure = null;
  }

  /** Called before {@code setAutoCommit}, which commits if it turns auto-commit on. */
  void beforeAutoCommit(boolean on) throws SQLException {
    if (on && (failure != null || !pending.isEmpty())) {
      commit();
    }
    stopWatching();
  }

  /** Called when the transaction ends. Callbacks may use the connection afterwards. */
  void onEnd() {
    watching = false;
    dropPending();
  }

  private void dropPending() {
    pending.forEach(DeferredStatement::drop);
    pending.clear();
  }
}
