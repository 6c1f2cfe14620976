package io.escrowmq.saga;

import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.TransactionAborter;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a command, which ties the transactions and the timeout of the application's
 * function to the {@link RunningCall}. Confined to the thread that processes the command.
 */
final class StepAttempt {

  private static final TransactionAborter ABORTER = new TransactionAborter();

  private final JsonMembers command;
  private final String broker;
  private final Optional<RunningCall> running = RunningCall.current();
  private boolean called;
  private boolean limited;
  private RunningCall.Registration abortOfTransaction = () -> {};

  /**
   * Creates an attempt.
   *
   * @param broker the name of the broker that sent the command
   */
  StepAttempt(JsonMembers command, String broker) {
    this.command = command;
    this.broker = broker;
  }

  JsonMembers command() {
    return command;
  }

  String broker() {
    return broker;
  }

  /** Whether the application's function was called, so that a failure may have come from it. */
  boolean reachedApplication() {
    return called;
  }

  /**
   * Throws after a timeout or a shutdown. The function's result then says nothing about the step.
   */
  void requireNotAborted() {
    running.ifPresent(RunningCall::requireNotAborted);
  }

  /**
   * Runs a transaction. The timeout of a {@link #call} within it lasts until the transaction ends.
   */
  <T> T inTransaction(
      LocalTransactions transactions,
      LocalTransactions.Purpose purpose,
      LocalTransactions.Work<T> work)
      throws Exception {
    boolean calledBefore = called;
    for (int tries = 1; ; tries++) {
      try {
        return runOnce(transactions, purpose, work);
      } catch (SQLException e) {
        // A connection to a former primary has been evicted, which must not cost the step an
        // attempt.
        if (called != calledBefore
            || !SqlErrors.isReadOnly(e)
            || tries == PooledConnections.MAX_EVICTIONS) {
          throw e;
        }
      }
    }
  }

  private <T> T runOnce(
      LocalTransactions transactions,
      LocalTransactions.Purpose purpose,
      LocalTransactions.Work<T> work)
      throws Exception {
    try {
      return transactions.run(
          purpose,
          new LocalTransactions.Work<T>() {
            @Override
            public T on(Connection connection) throws Exception {
              if (running.isPresent() && !transactions.abortsWithCall()) {
                abortOfTransaction =
                    running
                        .get()
                        .onAbort(ABORTER.prepare(connection, it -> transactions.run(it::apply)));
              }
              return work.on(connection);
            }

            @Override
            public void verify(Connection connection) throws SQLException {
              work.verify(connection);
            }

            @Override
            public void afterCompletion() {
              stopWatching();
            }
          });
    } finally {
      stopWatching();
    }
  }

  /**
   * Calls a function of the application.
   *
   * @param connection the connection of the function's transaction, if there is one
   * @throws CallAbortedException if the call was aborted, even if the function has returned
   */
  <T> T call(StepRetryPolicy policy, @Nullable Connection connection, Callable<T> function)
      throws Exception {
    requireNotAborted();
    policy.timeoutOfAttempt().ifPresent(limit -> running.ifPresent(it -> it.limitTo(limit)));
    limited = policy.timeoutOfAttempt().isPresent();
    called = true;
    try (Reset _ = connection == null ? null : WorkTransaction.suspendTimeout(connection)) {
      T result = function.call();
      requireNotAborted();
      return result;
    } finally {
      // The timeout also covers a commit, because JPA, for example, writes only then.
      if (connection == null) {
        stopWatching();
      }
      // Clear the interrupt flag, which the function may have set. The commit would fail.
      boolean unused = Thread.interrupted();
    }
  }

  private void stopWatching() {
    abortOfTransaction.close();
    if (limited) {
      limited = false;
      running.ifPresent(it -> it.limitTo(StepRetryPolicy.MAX_DURATION));
    }
  }
}
