package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.PrefetchLimiter;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Holds the unsettled messages of a subscription, and accounts for their memory. When a message
 * goes back to the broker, so do the later messages of its key. Guarded by the {@link
 * SubscriptionLock}.
 */
public final class DeliveryBuffer<M extends Delivery> {

  /** How long messages wait behind their key before they make room for other keys. */
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Behind a call of this age, messages wait on the broker, where operators see them. */
  private static final long HUNG_CALL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final DispatchQueue<M> queue;
  private final PrefetchLimiter limiter;

  /** The taken messages that wait for a time, and not for a call. */
  private final Set<M> backingOff = new LinkedHashSet<>();

  private int size;

  public DeliveryBuffer(int threads, PrefetchLimiter limiter) {
    this.limiter = limiter;
    this.queue = new DispatchQueue<>(threads, this::onSplit);
  }

  /** Returns the queue from which messages are taken. This buffer must settle them. */
  public DispatchQueue<M> queue() {
    return queue;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  public void add(M message) {
    if (message.isOvertaking()) {
      message.giveBack();
    } else {
      onAdded(1, message.batch);
      queue.add(message);
    }
  }

  /** Adds the messages of a pull for a fast listener; see {@link MessageRange}. */
  public void addRanges(MessageRange.Pull<M> pull, boolean ordered, int rangeSize, int batchSize) {
    onAdded(pull.count(), pull.batch());
    if (ordered) {
      queue.addOrdered(pull, batchSize);
    } else {
      queue.addUnordered(pull, rangeSize, batchSize);
    }
  }

  private void onAdded(int count, FetchedBatch batch) {
    size += count;
    limiter.onQueued(count, batch.bytesEach());
  }

  private void onSplit(MessageRange<M> range) {
    onRemoved(range.finishedCount(), range.pull().batch());
    range.pull().onRangeEnded();
  }

  private void onRemoved(int count, FetchedBatch batch) {
    size -= count;
    limiter.onDequeued(count, batch.bytesEach());
  }

  private void onSettled(M message) {
    if (message.parked) {
      limiter.onParked(-1);
    }
    onRemoved(1, message.batch);
  }

  /**
   * Settles a taken message as processed.
   *
   * @param slow whether the call took so long that the next message needs a confirmation
   */
  public void acknowledge(M message, boolean slow, long nowNanos) {
    if (message.isOrdered() && !message.isValid(nowNanos)) {
      giveBackAll(queue.removeBehind(message, message.source()));
    } else if (slow) {
      queue.behind(message).stream().findFirst().ifPresent(Delivery::requireConfirmation);
    }
    message.acknowledge(queue.release(message));
    onSettled(message);
  }

  /** Settles a taken message with a report. */
  public void report(M message, ReportedOutcome outcome) {
    message.report(outcome);
    if (outcome.stopsKey()) {
      giveBackAll(queue.removeBehind(message, message.source()));
    }
    forget(message);
  }

  /** Returns a taken message to the broker. */
  public void giveBack(M message) {
    message.giveBack();
    giveBackAll(queue.removeBehind(message, message.source()));
    forget(message);
  }

  /** Removes a taken message that the caller has settled. */
  public void forget(M message) {
    queue.release(message);
    onSettled(message);
  }

  private void giveBackAll(List<M> removed) {
    for (M message : removed) {
      message.giveBack();
      onSettled(message);
    }
  }

  /** Returns to the broker the messages that match and do not run. Their ranges must be split. */
  public void giveBackIf(Predicate<M> matches) {
    giveBackAll(queue.removeIf(matches));
    giveBackBackingOff(matches);
  }

  /** Like {@link #giveBackIf}, for the messages in a backoff. */
  public void giveBackBackingOff(Predicate<M> matches) {
    for (M message : backingOff.stream().filter(matches).toList()) {
      backingOff.remove(message);
      giveBack(message);
    }
  }

  /** Keeps a taken message until the given time. It holds back only its own key. */
  public void backOff(M message, long resumeNanos) {
    message.resumeNanos = resumeNanos;
    backingOff.add(message);
    park(message);
    queue.behind(message).forEach(this::park);
  }

  private void park(M message) {
    if (!message.parked) {
      message.parked = true;
      message.detachFromResponse();
      limiter.onParked(1);
    }
  }

  /** Ends the backoffs that have elapsed, and those of messages that another consumer may have. */
  public void resumeDue(long nowNanos) {
    for (Iterator<M> all = backingOff.iterator(); all.hasNext(); ) {
      M message = all.next();
      if (nowNanos - message.resumeNanos >= 0 || !message.isValid(nowNanos)) {
        all.remove();
        queue.putBack(message);
      } else {
        queue.behind(message).forEach(this::park);
      }
    }
  }

  /**
   * Keeps the messages that have waited long behind a running call from starving other keys. They
   * go back to the broker if it takes reports, and otherwise stop counting as prefetched work.
   *
   * @param idle whether a thread has nothing to run
   */
  public void makeRoom(List<M> call, long ageNanos, boolean idle, long nowNanos) {
    for (M running : call) {
      Collection<M> waiting = queue.behind(running);
      M next = waiting.isEmpty() ? null : waiting.iterator().next();
      if (next == null || nowNanos - next.batch.fetchedNanos() < MAX_WAIT_NANOS) {
        continue;
      }
      if (ageNanos < HUNG_CALL_NANOS && !(idle && starvesOthers(next))) {
        waiting.forEach(Delivery::detachFromResponse);
      } else if (next.isReportable()) {
        // The broker must know the messages behind which the returned ones wait.
        call.stream()
            .filter(it -> Objects.equals(it.scope, running.scope))
            .forEach(Delivery::keepRunning);
        giveBackAll(queue.removeBehind(running, next.source()));
      } else {
        waiting.forEach(this::park);
      }
    }
  }

  private boolean starvesOthers(M waiting) {
    return !limiter.hasRoom() || waiting.holdsUpReader();
  }
}
