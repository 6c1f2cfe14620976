package io.escrowmq.light.internal.receiving;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The reentrant lock that guards a subscription's messages, calls and reports. Its holder sends no
 * request and completes no future, but leaves both to {@link #afterUnlock}.
 */
public final class SubscriptionLock {

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition signal = lock.newCondition();
  private List<Runnable> deferred = new ArrayList<>();

  public void run(Runnable task) {
    lock.lock();
    try {
      task.run();
    } finally {
      unlock();
    }
  }

  public <T extends @Nullable Object> T get(Supplier<T> task) {
    lock.lock();
    try {
      return task.get();
    } finally {
      unlock();
    }
  }

  private void unlock() {
    if (deferred.isEmpty() || lock.getHoldCount() > 1) {
      lock.unlock();
      return;
    }
    List<Runnable> tasks = deferred;
    deferred = new ArrayList<>();
    lock.unlock();
    for (Runnable task : tasks) {
      try {
        task.run();
      } catch (RuntimeException e) { // the other tasks belong to other messages
        LoggerFactory.getLogger(SubscriptionLock.class)
            .error("Unexpected error in a subscription; please report this as a bug", e);
      }
    }
  }

  /** Runs a task when the calling thread, which holds the lock, has released it. */
  public void afterUnlock(Runnable task) {
    deferred.add(task);
  }

  /** Waits for signals until the condition holds. The caller has deferred no task. */
  public void awaitUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      signal.awaitUninterruptibly();
    }
  }

  /** Wakes one waiting thread. Returns false if no thread waits. */
  public boolean signal() {
    boolean any = lock.hasWaiters(signal);
    signal.signal();
    return any;
  }

  public void signalAll() {
    signal.signalAll();
  }
}
