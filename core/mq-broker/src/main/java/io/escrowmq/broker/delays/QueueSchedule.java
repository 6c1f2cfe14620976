package io.escrowmq.broker.delays;

import io.escrowmq.broker.writes.ScheduledHold;
import io.escrowmq.spi.storage.QueueId;
import org.jspecify.annotations.Nullable;

/** One queue's part of the {@link DelayWindow}, and the state of its releases. Not thread-safe. */
final class QueueSchedule {

  final QueueId queue;
  final RefusedHolds refused = new RefusedHolds();
  final Backoff backoff = new Backoff();

  /** The most messages in the queue's next batch. Below the maximum, the queue shares no batch. */
  int batchLimit = DelayReleaser.MAX_BATCH_MESSAGES;

  /** The number of the last batch with messages of this queue. */
  long lastBatch;

  private HoldHeap holds = new HoldHeap();

  /** The first hold that was left in the store for lack of memory, like all later ones. */
  private @Nullable ScheduledHold cutoff;

  /** The former cutoff, while the holds from there on are read again. */
  private @Nullable ScheduledHold refillFrom;

  QueueSchedule(QueueId queue) {
    this.queue = queue;
  }

  int size() {
    return holds.size();
  }

  boolean isIdle() {
    return size() == 0 && cutoff == null && refillFrom == null && refused.size() == 0;
  }

  void add(ScheduledHold hold) {
    if (cutoff == null || hold.compareTo(cutoff) < 0) {
      holds.add(hold);
    }
  }

  ScheduledHold removeFirst() {
    return holds.removeFirst();
  }

  /**
   * Returns the delivery time of the first hold, or {@link Long#MAX_VALUE} if there is none or an
   * unread hold could precede it.
   */
  long firstAtMs(long readBeforeMs, long refilledBeforeMs) {
    if (size() == 0) {
      return Long.MAX_VALUE;
    }
    ScheduledHold first = holds.first();
    boolean awaitsRefill = isInRefill(first) && first.atMs() >= refilledBeforeMs;
    return first.atMs() >= readBeforeMs || awaitsRefill ? Long.MAX_VALUE : first.atMs();
  }

  void dropLaterHalf() {
    HoldHeap kept = new HoldHeap();
    while (kept.size() < holds.size()) {
      kept.add(holds.removeFirst());
    }
    if (holds.size() > 0) {
      cutoff = holds.first();
    }
    holds = kept;
  }

  boolean needsRefill() {
    return cutoff != null && size() == 0;
  }

  /** Accepts all holds again, and returns the delivery time from which holds are missing. */
  long beginRefill() {
    refillFrom = cutoff;
    cutoff = null;
    return refillFrom == null ? Long.MAX_VALUE : refillFrom.atMs();
  }

  boolean isInRefill(ScheduledHold hold) {
    return refillFrom != null && hold.compareTo(refillFrom) >= 0;
  }

  /** Returns the delivery time from which this queue takes no holds from the refill. */
  long refillEndMs() {
    if (refillFrom == null) {
      return Long.MIN_VALUE;
    }
    return cutoff == null ? Long.MAX_VALUE : cutoff.atMs() + 1;
  }

  void endRefill() {
    refillFrom = null;
  }
}
