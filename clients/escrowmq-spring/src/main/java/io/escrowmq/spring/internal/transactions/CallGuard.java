package io.escrowmq.spring.internal.transactions;

import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.internal.TransactionAborter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Ties a transaction to the call of the listener or step in which it has begun. When the call is
 * aborted, so is the connection, and the transaction cannot commit. Confined to the transaction's
 * thread, except that a JTA manager may report the completion from another thread.
 */
public final class CallGuard implements TransactionSynchronization {

  private static final TransactionAborter ABORTER = new TransactionAborter();

  private final RunningCall call;
  private final Supplier<Optional<DataSource>> source;
  private volatile RunningCall.@Nullable Registration registration;
  private boolean shieldsCommit = true;

  private CallGuard(RunningCall call, Supplier<Optional<DataSource>> source) {
    this.call = call;
    this.source = source;
  }

  /** Returns the guard of the current transaction; empty outside a listener or step. */
  public static Optional<CallGuard> find() {
    return RunningCall.current()
        .flatMap(_ -> CurrentTransaction.callback(CallGuard.class, _ -> true));
  }

  /** Like {@link #find}, and registers a guard if the transaction has none. */
  static Optional<CallGuard> obtain(Supplier<Optional<DataSource>> source) {
    return find()
        .or(() ->
            RunningCall.current()
                .filter(_ -> TransactionSynchronizationManager.isSynchronizationActive())
                .map(call -> {
                  CallGuard guard = new CallGuard(call, source);
                  TransactionSynchronizationManager.registerSynchronization(guard);
                  return guard;
                }));
  }

  /** Called before each statement, so that a lazy connection is not acquired earlier. */
  void onUse(Connection connection) throws SQLException {
    if (registration == null) {
      registration =
          call.onAbort(
              ABORTER.prepare(
                  connection,
                  statements -> {
                    try (Connection second = source.get().orElseThrow().getConnection()) {
                      statements.apply(second);
                    }
                  }));
    }
  }

  /** Lets a timeout abort the commit too. A step's row later shows whether it has succeeded. */
  public void allowAbortOfCommit() {
    shieldsCommit = false;
  }

  /** Throws if the call was aborted. Otherwise, an abort waits until the result is closed. */
  Reset beginCommit() {
    call.beforeCommit();
    if (shieldsCommit) {
      return call::afterCommit;
    }
    call.afterCommit();
    return () -> {};
  }

  /** For JTA and other commits that bypass {@link WatchedConnection}. */
  @Override
  public void beforeCommit(boolean readOnly) {
    call.requireNotAborted();
  }

  /** Releases the connection before the application's callbacks use it. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCommit() {
    afterCompletion(STATUS_COMMITTED);
  }

  @Override
  public void afterCompletion(int status) {
    Optional.ofNullable(registration).ifPresent(RunningCall.Registration::close);
  }
}
