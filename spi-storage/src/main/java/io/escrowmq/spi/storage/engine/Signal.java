package io.escrowmq.spi.storage.engine;

import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets one thread park until other threads have work for it. Raising the signal is cheap while that
 * thread is running.
 *
 * <p>The waiter sets {@code waiter} and then tests its condition; a raising thread makes the
 * condition true and then reads {@code waiter}. The fences keep a processor from moving either read
 * before the preceding write, which could make the waiter miss its wake-up.
 */
public final class Signal {

  private volatile @Nullable Thread waiter;

  /**
   * Wakes the waiter, if there is one. Call this method after making the waiter's condition true.
   */
  public void raise() {
    raiseUnless(() -> false);
  }

  /**
   * Wakes the waiter unless {@code raisedSoon} reports that another thread is about to do so. That
   * other thread must call {@code raise} after it has made {@code raisedSoon} false again.
   */
  public void raiseUnless(BooleanSupplier raisedSoon) {
    VarHandle.fullFence();
    Thread thread = waiter;
    if (thread != null && !raisedSoon.getAsBoolean()) {
      LockSupport.unpark(thread);
    }
  }

  /** Parks until the condition holds. Only one thread may wait. */
  public void await(BooleanSupplier condition) {
    waiter = Thread.currentThread();
    VarHandle.fullFence();
    while (!condition.getAsBoolean()) {
      LockSupport.park(this);
    }
    waiter = null;
  }

  /**
   * Parks once, for at most the timeout, unless the condition already holds. May return early. Only
   * one thread may wait.
   */
  public void await(BooleanSupplier condition, long timeoutNanos) {
    waiter = Thread.currentThread();
    VarHandle.fullFence();
    if (!condition.getAsBoolean()) {
      LockSupport.parkNanos(this, timeoutNanos);
    }
    waiter = null;
  }
}
