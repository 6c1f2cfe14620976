package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.ListenerThreadFactory;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;

/**
 * Starts a subscription's threads on demand, and replaces those that do not return from an aborted
 * call. Guarded by the {@link SubscriptionLock}.
 */
public final class ListenerThreads {

  /** The most threads that are replaced while they are still inside aborted calls. */
  private static final int MAX_REPLACED_THREADS = 64;

  private final SubscriptionLock lock;
  private final int concurrency;
  private final ThreadFactory factory;
  private final Runnable work;
  private final CountDownLatch stop = new CountDownLatch(1);
  private int working;
  private int stuck;

  /**
   * Starts no thread yet.
   *
   * @param work takes and runs calls, and waits on the lock while there are none
   */
  public ListenerThreads(
      SubscriptionLock lock, int concurrency, ThreadFactory factory, Runnable work) {
    this.lock = lock;
    this.concurrency = concurrency;
    this.factory = factory;
    this.work = work;
  }

  /**
   * Starts the first thread.
   *
   * @param mayBeDaemons whether another thread must keep the JVM running
   */
  public void start(boolean mayBeDaemons) {
    wakeOne();
    if (mayBeDaemons) {
      ListenerThreadFactory.keepJvmAlive(stop);
    }
  }

  /** Wakes a waiting thread, or else starts a thread if the concurrency allows. */
  public void wakeOne() {
    if (!lock.signal() && working < limit() && !isStopped()) {
      working++;
      lock.afterUnlock(() -> factory.newThread(work).start());
    }
  }

  private int limit() {
    return concurrency - Math.max(0, stuck - MAX_REPLACED_THREADS);
  }

  /** Gives up on a thread, and settles its call on a new thread, which may block. */
  public void replace(Runnable settlement) {
    working--;
    stuck++;
    lock.afterUnlock(() -> factory.newThread(settlement).start());
  }

  /** Called by a replaced thread that has returned after all. Returns whether it may work again. */
  public boolean rejoin() {
    stuck--;
    boolean needed = working < limit();
    working += needed ? 1 : 0;
    return needed;
  }

  /** Whether so many threads are stuck that fewer than the concurrency can work. */
  public boolean isExhausted() {
    return limit() < concurrency;
  }

  public void stop() {
    stop.countDown();
    lock.signalAll();
  }

  /** Needs no lock. */
  public boolean isStopped() {
    return stop.getCount() == 0;
  }
}
