package io.escrowmq.outbox;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.tables.SqlErrors;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Connects the relay's single-threaded logic to time and to other threads. Thread-safe. */
final class RelayContext {
  private final String name;
  private final ClientClock clock;
  private final long startNanos;
  private final Executor executor;
  private final Semaphore signals = new Semaphore(0);
  private final AtomicBoolean woken = new AtomicBoolean();
  private final AtomicLong sentMessages = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();

  RelayContext(String name, ClientClock clock, Executor executor) {
    this.name = name;
    this.clock = clock;
    this.startNanos = clock.nanos();
    this.executor = executor;
  }

  String name() {
    return name;
  }

  /** Returns the monotonic time since the relay's start. */
  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startNanos);
  }

  /** Returns the time since the epoch, for stored rows and reports. */
  long wallClockMs() {
    return clock.nowMs();
  }

  /** Uses another thread, because a data source may block, or join the caller's transaction. */
  <T> CompletableFuture<T> call(Callable<T> statements) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      executor.execute(() -> {
        try {
          result.complete(statements.call());
        } catch (Throwable e) {
          result.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(new SQLException("the relay is closed", e));
    }
    return result;
  }

  /** Returns the future, whose completion causes a step of the relay. */
  <T> CompletableFuture<T> signalling(CompletableFuture<T> future) {
    var unused = future.whenComplete((result, failure) -> signal());
    return future;
  }

  void signal() {
    signals.release();
  }

  /** Returns false if the timeout has passed without a signal. */
  boolean awaitSignal(long timeoutMs) throws InterruptedException {
    boolean signalled = signals.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS);
    signals.drainPermits();
    return signalled;
  }

  /** Records that there may be new rows. Only the first call before a scan costs a signal. */
  void wake() {
    if (!woken.getAndSet(true)) {
      signal();
    }
  }

  boolean isWoken() {
    return woken.get();
  }

  boolean takeWake() {
    return woken.getAndSet(false);
  }

  AtomicLong sentMessages() {
    return sentMessages;
  }

  AtomicLong failures() {
    return failures;
  }

  /** Returns the text of a failure for operators. */
  static String describe(Throwable failure) {
    Throwable cause = failure.getCause();
    if (failure instanceof CompletionException && cause != null) {
      return describe(cause);
    }
    String text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    return failure instanceof SQLException sql && SqlErrors.isMissingTable(sql)
        ? text + "; create the outbox's tables with the script of 'mq ddl'"
        : text;
  }
}
