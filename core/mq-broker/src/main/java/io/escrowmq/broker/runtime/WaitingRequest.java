package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A request that may wait for messages: it is answered now, when something arrives, or when its
 * time is over. Whoever wins {@link #claim} works on it.
 */
public abstract class WaitingRequest<A> {
  private static final long NANOS_PER_MS = 1_000_000;

  private final CompletableFuture<A> answer = new CompletableFuture<>();
  private final AtomicBoolean parked = new AtomicBoolean();
  private final long deadlineNanos;
  private volatile Registration alarm = () -> {};
  private volatile boolean alarmSet;

  protected WaitingRequest(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
  }

  public final CompletionStage<A> answer() {
    return answer;
  }

  /** How much longer it may wait; 0 or less if its time is over. */
  public final long leftNanos(TimeSource time) {
    return deadlineNanos - time.nanos();
  }

  /** Lets others claim it. */
  public final void park() {
    parked.set(true);
  }

  /** True for the one caller that may work on it now. */
  public final boolean claim() {
    return parked.compareAndSet(true, false);
  }

  /** Plans what happens when its time is over, unless that is planned already. */
  public final void setAlarm(Background background, Runnable timeOver) {
    if (!alarmSet) {
      alarmSet = true;
      long leftNanos = Math.max(0, leftNanos(background.time()));
      alarm = background.scheduler().after(Math.ceilDiv(leftNanos, NANOS_PER_MS), timeOver);
    }
  }

  /** Ends it; false if it has an answer already. */
  protected final boolean end(A result) {
    alarm.close();
    return answer.complete(result);
  }

  public void failed(Throwable failure) {
    alarm.close();
    answer.completeExceptionally(Failures.of(failure));
  }
}
