package io.escrowmq.spring.internal.transactions;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;
import java.util.WeakHashMap;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the transactions that all listeners and saga steps have open in one pool. They leave two
 * connections for nested transactions, the relay and the rest of the application. A consumer that
 * has no transaction may take one of the two, so that a slow consumer does not stop the others.
 * Waiting transactions begin in their order of arrival. Thread-safe.
 */
final class ConnectionLimit {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLimit.class);

  private static final int SPARE_CONNECTIONS = 2;

  /** A limit lives as long as its pool, which several application contexts may share. */
  private static final Map<DataSource, ConnectionLimit> BY_POOL =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Map<PoolConsumer, Integer> openByConsumer = new HashMap<>();
  private final Queue<Waiter> waiters = new ArrayDeque<>();
  private int poolSize;
  private int open;
  private boolean logged;

  private record Waiter(PoolConsumer consumer, CountDownLatch admitted) {}

  private ConnectionLimit() {}

  /**
   * Waits until the consumer may begin a transaction, and returns the limit to {@link #release}.
   */
  static ConnectionLimit acquire(ConnectionPool pool, PoolConsumer consumer)
      throws InterruptedException {
    ConnectionLimit limit = BY_POOL.computeIfAbsent(pool.source(), it -> new ConnectionLimit());
    Waiter waiter = limit.admitOrEnqueue(pool.size(), consumer);
    if (waiter != null) {
      limit.await(waiter);
    }
    return limit;
  }

  /** Returns null if the consumer is admitted. */
  private synchronized @Nullable Waiter admitOrEnqueue(int currentSize, PoolConsumer consumer) {
    if (poolSize != currentSize) {
      poolSize = currentSize;
      admitWaiters();
    }
    // This overtakes no waiter, because a waiter is admitted as soon as it is eligible.
    if (tryAdmit(consumer)) {
      return null;
    }
    if (!logged) {
      logged = true;
      log.info(
          "Listeners and saga steps wait for each other, first {}, because they must not use all {} connections of the pool. Enlarge the pool to run more calls at once",
          consumer,
          poolSize);
    }
    Waiter waiter = new Waiter(consumer, new CountDownLatch(1));
    waiters.add(waiter);
    return waiter;
  }

  private void await(Waiter waiter) throws InterruptedException {
    try {
      waiter.admitted().await();
    } catch (InterruptedException e) {
      cancel(waiter);
      throw e;
    }
  }

  private synchronized void cancel(Waiter waiter) {
    if (!waiters.remove(waiter)) {
      release(waiter.consumer());
    }
  }

  private boolean tryAdmit(PoolConsumer consumer) {
    boolean admitted =
        open < Math.max(1, poolSize - SPARE_CONNECTIONS)
            || (open < poolSize - 1 && mayUseSpare(consumer));
    if (admitted) {
      open++;
      openByConsumer.merge(consumer, 1, Integer::sum);
    }
    return admitted;
  }

  private boolean mayUseSpare(PoolConsumer consumer) {
    if (consumer.callsOutside()
        && openByConsumer.keySet().stream().allMatch(PoolConsumer::callsOutside)) {
      return false; // slow providers must not stop the other consumers
    }
    // The second case is the highest concurrency that the pool can serve.
    return !openByConsumer.containsKey(consumer) || consumer.concurrency() == poolSize - 1;
  }

  synchronized void release(PoolConsumer consumer) {
    open--;
    openByConsumer.computeIfPresent(consumer, (it, count) -> count == 1 ? null : count - 1);
    admitWaiters();
  }

  private void admitWaiters() {
    Iterator<Waiter> next = waiters.iterator();
    while (next.hasNext() && open < Math.max(1, poolSize - 1)) {
      Waiter waiter = next.next();
      if (tryAdmit(waiter.consumer())) {
        next.remove();
        waiter.admitted().countDown();
      }
    }
  }
}
