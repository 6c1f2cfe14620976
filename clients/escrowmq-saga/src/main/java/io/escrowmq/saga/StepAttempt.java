package io.escrowmq.saga;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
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

  /** The thread that is in the application's function. Guarded by this. */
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
   * Calls a function of the application.
   *
   * @param connection the connection of the function's transaction, if there is one
   * @throws TimeoutException if the policy's timeout expired, whatever the function's result
   */
  <T> T call(StepRetryPolicy policy, @Nullable Connection connection, Callable<T> function)
      throws Exception {
    called = true;
    Runnable cancel =
        policy.timeoutOfAttempt().map(limit -> watch(limit, connection)).orElse(() -> {});
    T result;
    try {
      result = function.call();
    } catch (Exception | Error e) { // any exception from the application
      finish(cancel);
      throw e;
    }
    finish(cancel);
    return result;
  }

  private synchronized Runnable watch(Duration limit, @Nullable Connection connection) {
    caller = Thread.currentThread();
    timeout = null;
    return timer.schedule(limit, () -> expire(limit, connection));
  }

  private synchronized void finish(Runnable cancel) throws TimeoutException {
    cancel.run();
    caller = null;
    // Clear the interrupt flag. Otherwise the commit and the reply would fail, and the server would
    // not count the attempt.
    boolean unused = Thread.interrupted();
    if (timeout != null) {
      throw timeout;
    }
  }

  private void expire(Duration limit, @Nullable Connection connection) {
    TimeoutException expired =
        new TimeoutException("the attempt took longer than " + limit.toMillis() + " ms");
    synchronized (this) {
      if (caller == null) {
        return;
      }
      expired.setStackTrace(caller.getStackTrace());
      timeout = expired;
      caller.interrupt();
      if (connection != null) {
        abort(connection, expired);
      }
    }
    onTimeout.accept(expired);
  }

  /**
   * Aborts the connection to release the lock on the step's row, for which the next attempt would
   * otherwise wait.
   */
  private static void abort(Connection connection, TimeoutException expired) {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException | RuntimeException e) {
      expired.addSuppressed(e);
    }
  }
}
