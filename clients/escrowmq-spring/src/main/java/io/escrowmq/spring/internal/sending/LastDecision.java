package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.internal.client.BoundedWait;
import java.util.concurrent.Future;

/**
 * The commit decision that the current thread has sent last. A thread does not wait for a decision,
 * unless its next message could overtake the committed messages.
 */
public final class LastDecision {

  private static final long MAX_WAIT_MS = 1_000;
  private static final ThreadLocal<Future<?>> LAST = new ThreadLocal<>();

  private LastDecision() {}

  public static void set(Future<?> decision) {
    LAST.set(decision);
  }

  /** Waits briefly until the broker has confirmed this thread's last decision. */
  public static void await() {
    Future<?> decision = LAST.get();
    if (decision != null) {
      LAST.remove();
      BoundedWait.await(decision, MAX_WAIT_MS);
    }
  }
}
