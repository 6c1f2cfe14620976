package io.escrowmq.spring.internal.transactions;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A listener or saga step, whose transactions count against the {@link ConnectionLimit} of their
 * pool. Only a thread's outermost transaction counts, together with its callbacks: a thread that
 * holds a connection never waits for the limit. Thread-safe.
 *
 * @param callsOutside whether a transaction stays open during the call of an external service
 */
public record PoolConsumer(String name, int concurrency, boolean callsOutside) {

  private static final ThreadLocal<@Nullable Call> CURRENT = new ThreadLocal<>();

  /** Runs work whose transactions belong to this consumer. */
  public <T extends @Nullable Object> T call(Callable<T> work) throws Exception {
    Call outer = CURRENT.get();
    if (outer != null && outer.limit != null) {
      return work.call();
    }
    Call call = new Call(this);
    CURRENT.set(call);
    try {
      return work.call();
    } finally {
      call.release();
      CURRENT.set(outer);
    }
  }

  /**
   * Waits until the limit admits a transaction on this thread. Has no effect outside {@link #call}.
   *
   * @param transaction identifies the transaction for {@link #afterCompletion}
   * @throws CannotCreateTransactionException if the thread is interrupted
   */
  public static void beforeBegin(Object transaction, Supplier<Optional<DataSource>> source) {
    Call call = CURRENT.get();
    if (call != null
        && call.limit == null
        && !TransactionSynchronizationManager.isActualTransactionActive()) {
      source.get().flatMap(ConnectionPool::behind).ifPresent(it -> call.acquire(transaction, it));
    }
  }

  /** Called when a transaction has ended, or has failed to begin. */
  public static void afterCompletion(Object transaction) {
    Call call = CURRENT.get();
    if (call != null && transaction.equals(call.transaction)) {
      call.release();
    }
  }

  @Override
  public String toString() {
    return name;
  }

  /** The state of one thread's call. */
  private static final class Call {
    private final PoolConsumer consumer;
    private @Nullable ConnectionLimit limit;
    private @Nullable Object transaction;

    Call(PoolConsumer consumer) {
      this.consumer = consumer;
    }

    void acquire(Object outermost, ConnectionPool pool) {
      try {
        limit = ConnectionLimit.acquire(pool, consumer);
        transaction = outermost;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CannotCreateTransactionException(
            consumer + " was interrupted while it waited for a connection", e);
      }
    }

    void release() {
      if (limit != null) {
        limit.release(consumer);
        limit = null;
        transaction = null;
      }
    }
  }
}
