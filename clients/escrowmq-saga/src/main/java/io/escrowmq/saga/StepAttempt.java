package io.escrowmq.saga;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a command, which calls the application's function within the timeout of an
 * attempt. Used by the thread that processes the command and by the timer's thread.
 */
final class StepAttempt {
  private final JsonMembers command;
  private final String broker;
  private final Timer timer;
  private final Consumer<TimeoutException> onTimeout;
  private boolean called;

  private @Nullable LocalTransactions database;
  private Runnable cancelTimer = () -> {};

  /** The thread that is in the application's function or in its commit. Guarded by this. */
  private @Nullable Thread caller;

  /** Set when the function has timed out. Guarded by this. */
  private @Nullable TimeoutException timeout;

  /** Runs tasks after a delay. */
  @FunctionalInterface
  interface Timer {
    /** Schedules a task that may block, and returns the action that cancels it. */
    Runnable schedule(Duration delay, Runnable task);
  }

  /**
   * Creates an attempt.
   *
   * @param broker the name of the broker that sent the command
   * @param onTimeout called as soon as the timeout expires, because the application's function may
   *     ignore the interrupt and keep running
   */
  StepAttempt(
      JsonMembers command, String broker, Timer timer, Consumer<TimeoutException> onTimeout) {
    this.command = command;
    this.broker = broker;
    this.timer = timer;
    this.onTimeout = onTimeout;
  }

  JsonMembers command() {
    return command;
  }

  String broker() {
    return broker;
  }

  /**
   * Whether the application's function was called and did not time out, so that a failure may have
   * come from that function.
   */
  synchronized boolean reachedApplication() {
    return called && timeout == null;
  }

  /**
   * Returns the timeout if the attempt has timed out, and otherwise {@code failure}. After a
   * timeout, the rollback on the aborted connection fails too, and its exception would hide the
   * timeout.
   */
  synchronized Throwable causeOf(Throwable failure) {
    return timeout == null ? failure : timeout;
  }

  /**
   * Runs a transaction. The timeout of a {@link #call} within it lasts until the transaction ends.
   */
  <T> T inTransaction(
      LocalTransactions transactions,
      LocalTransactions.Purpose purpose,
      LocalTransactions.Work<T> work)
      throws Exception {
    database = transactions;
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
   * @throws TimeoutException if the policy's timeout expired, whatever the function's result
   */
  <T> T call(StepRetryPolicy policy, @Nullable Connection connection, Callable<T> function)
      throws Exception {
    Optional<Duration> limit = policy.timeoutOfAttempt();
    if (limit.isPresent()) {
      watch(
          limit.get(),
          connection == null
              ? null
              : TransactionAborter.of(connection, Objects.requireNonNull(database)));
    }
    called = true;
    T result;
    try (Reset _ = connection == null ? null : WorkTransaction.suspendTimeout(connection)) {
      result = function.call();
    } catch (Exception | Error e) { // any exception from the application
      afterFunction(false);
      throw e;
    }
    afterFunction(connection != null);
    return result;
  }

  private synchronized void watch(Duration limit, @Nullable TransactionAborter aborter) {
    caller = Thread.currentThread();
    timeout = null;
    cancelTimer = timer.schedule(limit, () -> expire(limit, aborter));
  }

  /** Keeps watching if a commit follows, because JPA, for example, writes only at the commit. */
  private synchronized void afterFunction(boolean commitFollows) throws TimeoutException {
    if (!commitFollows) {
      stopWatching();
    }
    // Clear the interrupt flag. Otherwise the commit and the reply would fail, and the server would
    // not count the attempt.
    boolean unused = Thread.interrupted();
    if (timeout != null) {
      throw timeout;
    }
  }

  private synchronized void stopWatching() {
    if (caller != null) {
      cancelTimer.run();
      caller = null;
      boolean unused = Thread.interrupted();
    }
  }

  private void expire(Duration limit, @Nullable TransactionAborter aborter) {
    TimeoutException expired =
        new TimeoutException("the attempt took longer than " + limit.toMillis() + " ms");
    synchronized (this) {
      if (caller == null) {
        return;
      }
      expired.setStackTrace(caller.getStackTrace());
      timeout = expired;
      caller.interrupt();
      if (aborter != null) {
        aborter.abortConnection(expired);
      }
    }
    // Outside the lock, because this may wait for the pool, to which the caller returns a
    // connection.
    if (aborter != null) {
      aborter.killSession(expired);
    }
    onTimeout.accept(expired);
  }
}
