package io.escrowmq.spi.storage.engine;

import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets one thread park until other threads have work for it. Raising the signal is cheap while that
 * thread is running.
 *
 * <p>Each side writes and then reads the other side's write; the fences keep each write before the
 * following read. Without the fences, a processor could reorder the read first, and the waiter
 * could miss its wake-up.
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
   * Wakes the waiter unless another thread is about to do so. A thread that makes the supplier
   * return true must raise the signal after the supplier stops returning true.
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
