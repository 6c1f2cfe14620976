package io.escrowmq.broker.sagas;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The requests that wait for the end of a saga. The number of waiters needs no limit here, because
 * each connection limits its open requests. Thread-safe.
 */
final class SagaEndWaiters {
  private final Map<String, List<Waiter>> waiters = new HashMap<>();
  private boolean closed;

  /** One waiting request, which must be closed. */
  final class Waiter implements AutoCloseable {
    private final String sagaId;
    private final CountDownLatch woken = new CountDownLatch(1);

    private Waiter(String sagaId) {
      this.sagaId = sagaId;
    }

    /**
     * Blocks until the saga ends, the time passes, the broker stops or the thread is interrupted.
     */
    void await(Duration limit) {
      try {
        var _ = woken.await(limit.toMillis(), TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void close() {
      remove(this);
    }
  }

  /**
   * Registers a waiter. The caller must check the saga's status afterwards, because a saga that has
   * already ended wakes no waiter.
   */
  synchronized Waiter register(String sagaId) {
    Waiter waiter = new Waiter(sagaId);
    waiters.computeIfAbsent(sagaId, _ -> new ArrayList<>()).add(waiter);
    if (closed) {
      waiter.woken.countDown();
    }
    return waiter;
  }

  private synchronized void remove(Waiter waiter) {
    List<Waiter> all = waiters.get(waiter.sagaId);
    if (all != null && all.remove(waiter) && all.isEmpty()) {
      waiters.remove(waiter.sagaId);
    }
  }

  /** Called when the end of a saga is durable. */
  synchronized void ended(String sagaId) {
    waiters.getOrDefault(sagaId, List.of()).forEach(waiter -> waiter.woken.countDown());
  }

  /** Wakes all present and future waiters. */
  synchronized void close() {
    closed = true;
    waiters.keySet().forEach(this::ended);
  }
}
