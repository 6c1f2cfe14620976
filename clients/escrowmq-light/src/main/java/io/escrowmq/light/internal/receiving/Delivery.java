package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.MessageView;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A message that a subscription has fetched. The {@link DeliveryBuffer} settles it exactly once.
 * Guarded by the {@link SubscriptionLock}; the thread that runs the message may read it without.
 */
public abstract non-sealed class Delivery extends DispatchEntry {

  final @Nullable OrderScope scope;
  final FetchedBatch batch;

  /** Null if the broker takes no reports, and for a broadcast. */
  final @Nullable ProgressReporter reporter;

  /** Whether the message no longer counts as prefetched work; see {@code PrefetchLimiter}. */
  boolean parked;

  /** The end of a backoff in this client. */
  long resumeNanos;

  private MessageView message;
  private boolean copied;
  private volatile @Nullable MessageLease lease;
  private boolean alone;
  private boolean repeated;
  private boolean unconfirmed;
  private int localFailures;

  protected Delivery(
      MessageView message,
      @Nullable OrderScope scope,
      FetchedBatch batch,
      @Nullable ProgressReporter reporter) {
    this.message = message;
    this.scope = scope;
    this.batch = batch;
    this.reporter = reporter;
  }

  /** Identifies the reader of the message's queue. */
  public abstract Object source();

  /** Whether the message may start, which it must not if it may have gone to another consumer. */
  public abstract boolean isValid(long nowNanos);

  /**
   * Settles the message as processed.
   *
   * @param awaited whether the broker may have later messages that wait for this one
   */
  protected abstract void acknowledge(boolean awaited);

  /** Settles the message as unprocessed, so that the broker redelivers it without delay. */
  protected abstract void giveBack();

  /** Called when the broker is going to record the message, so that a position may pass it. */
  protected void onReported() {}

  /** Whether the message's reader waits for its unfinished messages before it fetches more. */
  protected boolean holdsUpReader() {
    return false;
  }

  /**
   * Renews the message's lease, if it has one or runs alone. The response updates {@link #isValid}.
   */
  public CompletableFuture<?> confirm() {
    if (alone) {
      keepRunning();
    }
    MessageLease held = lease;
    return reporter == null || held == null
        ? CompletableFuture.completedFuture(true)
        : reporter.renewNow(held, alone);
  }

  /** Returns a future that completes when the broker has the outcomes so far, or never will. */
  public final CompletableFuture<?> reported() {
    return Objects.requireNonNull(reporter).flushed();
  }

  /** Records that the broker has delivered the message with a lease. */
  public final void setLease(MessageLease held) {
    lease = held;
  }

  /** Records whether the broker suspects the message of ending its consumer's process. */
  public final void setAlone(boolean runsAlone) {
    alone = runsAlone;
  }

  /** Reports a running message, unless it has a lease already. */
  public final void keepRunning() {
    if (reporter != null && lease == null) {
      lease = reporter.createLease(message.offset(), key());
      onReported();
    }
  }

  /** Settles the message with a report. */
  public final void report(ReportedOutcome outcome) {
    MessageLease held = lease;
    if (held == null || !held.replaced) {
      Objects.requireNonNull(reporter).settle(message.offset(), key(), scope != null, outcome);
    }
    onReported();
  }

  /** Whether an earlier message of the key was given to the broker after this one was requested. */
  final boolean isOvertaking() {
    return reporter != null
        && scope != null
        && reporter.isStopped(scope.key(), message.offset(), lease != null);
  }

  private String key() {
    return scope == null ? message.orderingKey() : scope.key();
  }

  /** Copies the message, so that its long wait does not keep the whole response in memory. */
  final void detachFromResponse() {
    if (!copied) {
      copied = true;
      message = message.stored().copy();
    }
  }

  /** Records that a call has failed, and that the message will run again, in a call of its own. */
  public final void repeat(boolean countsAttempt) {
    repeated = true;
    localFailures += countsAttempt ? 1 : 0;
  }

  /** Records that time has passed, in which an operator may have skipped the message. */
  public final void requireConfirmation() {
    unconfirmed = true;
  }

  /** Returns whether the message needs {@link #confirm} before its next call, and forgets that. */
  public final boolean takeConfirmation() {
    boolean needed = unconfirmed || alone;
    unconfirmed = false;
    return needed;
  }

  public final MessageView message() {
    return message;
  }

  public final FetchedBatch batch() {
    return batch;
  }

  public final @Nullable MessageLease lease() {
    return lease;
  }

  /** Whether a skip, a reset or another consumer has ended the message's lease. */
  public final boolean isTaken() {
    MessageLease held = lease;
    return held != null && held.taken;
  }

  public final boolean isReportable() {
    return reporter != null;
  }

  public final boolean isOrdered() {
    return scope != null;
  }

  public final boolean hasKey() {
    return scope != null && !scope.key().isEmpty();
  }

  public final boolean isAlone() {
    return alone;
  }

  public final boolean isRepeated() {
    return repeated;
  }

  /** Returns the number of the next or running attempt, from 1. */
  public final int attempt() {
    return 1 + message.earlierAttempts() + localFailures;
  }
}
