package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A long-polling request, which completes immediately, when a message arrives, or at its deadline.
 * Only the thread that wins {@link #claim} may process it.
 */
public abstract class WaitingRequest<A> {
  private static final long NANOS_PER_MS = 1_000_000;

  private final CompletableFuture<A> answer = new CompletableFuture<>();
  private final AtomicBoolean parked = new AtomicBoolean();
  private final long deadlineNanos;
  private volatile Registration timer = () -> {};
  private volatile boolean timerScheduled;

  protected WaitingRequest(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
  }

  public final CompletionStage<A> answer() {
    return answer;
  }

  /**
   * Returns the time remaining until the deadline, which is 0 or less once the deadline has passed.
   */
  public final long remainingNanos(TimeSource time) {
    return deadlineNanos - time.nanos();
  }

  /** Makes the request available to {@link #claim}. */
  public final void park() {
    parked.set(true);
  }

  /** Returns true to exactly one caller, which may then process the request. */
  public final boolean claim() {
    return parked.compareAndSet(true, false);
  }

  /** Schedules the action for the deadline, unless an action is already scheduled. */
  public final void scheduleTimeout(BrokerRuntime runtime, Runnable onTimeout) {
    if (!timerScheduled) {
      timerScheduled = true;
      long remainingNanos = Math.max(0, remainingNanos(runtime.time()));
      timer = runtime.scheduler().after(Math.ceilDiv(remainingNanos, NANOS_PER_MS), onTimeout);
    }
  }

  /** Completes the request. Returns false if it was already completed. */
  protected final boolean end(A result) {
    timer.close();
    return answer.complete(result);
  }

  public void failed(Throwable failure) {
    timer.close();
    answer.completeExceptionally(BrokerExceptions.of(failure));
  }
}
