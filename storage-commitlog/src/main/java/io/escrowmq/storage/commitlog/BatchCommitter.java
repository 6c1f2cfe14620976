package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Applies batches that {@link BatchSequencer} has ordered to the views (the indexes derived from
 * the log), and completes their receipts, in log order, as soon as the batches have the requested
 * durability. Confined to the engine thread.
 */
final class BatchCommitter {

  private static final int MAX_BATCHES_PER_ROUND = 2048;

  private final LogOutput output;
  private final LogViews views;
  private final MutationRules rules;
  private final AppendListeners listeners;
  private final ArrayDeque<PendingBatch> waiting = new ArrayDeque<>();
  private final AtomicLong batches = new AtomicLong();
  private volatile long applied;
  private volatile LogViews.AppliedEntry appliedEntry;

  BatchCommitter(
      LogOutput output,
      LogViews views,
      MutationRules rules,
      AppendListeners listeners,
      long applied) {
    this.output = output;
    this.views = views;
    this.rules = rules;
    this.listeners = listeners;
    this.applied = applied;
    this.appliedEntry = views.lastCheckpoint().appliedEntry();
  }

  /**
   * Returns the log output that must write, and if requested sync, a batch before the batch is
   * applied.
   */
  LogOutput output() {
    return output;
  }

  void add(PendingBatch pendingBatch) {
    waiting.add(pendingBatch);
  }

  /** Returns the log position up to which the views are up to date. */
  long applied() {
    return applied;
  }

  /**
   * Returns the last Raft entry that has been applied to the views; only for a replicated store.
   */
  LogViews.AppliedEntry appliedEntry() {
    return appliedEntry;
  }

  /** Records that all Raft entries up to the given one have been applied to the views. */
  void recordAppliedEntry(LogViews.AppliedEntry entry) {
    appliedEntry = entry;
  }

  /** Records that frames from another member were applied to the views. No batch may be pending. */
  void replayed(long end, Map<QueueId, Long> grown) {
    applied = end;
    if (!grown.isEmpty()) {
      listeners.announce(grown);
    }
  }

  /**
   * Fails and removes the pending batches that end after the log position; they will never take
   * effect.
   */
  void dropAfter(long position, StorageException cause) {
    PendingBatch last = waiting.peekLast();
    while (last != null && last.end() > position) {
      waiting.removeLast().fail(cause);
      last = waiting.peekLast();
    }
  }

  /** Fails the receipts of all pending batches, although the batches may still take effect. */
  void failWithUnknownOutcome(StorageException cause) {
    waiting.forEach(pendingBatch -> pendingBatch.fail(cause));
  }

  /** Returns the number of batches completed so far. */
  long batches() {
    return batches.get();
  }

  int pendingCount() {
    return waiting.size();
  }

  boolean isIdle() {
    return waiting.isEmpty();
  }

  /** Returns whether a pending batch can be completed. */
  boolean hasWork() {
    PendingBatch first = waiting.peek();
    return first != null && (isDurableEnough(first) || output.failure().isPresent());
  }

  /**
   * Applies and completes the batches that have the requested durability. Returns false if there
   * was nothing to do.
   */
  boolean commitReady() {
    Optional<StorageException> failure = output.failure();
    List<PendingBatch> ready = new ArrayList<>();
    PendingBatch next = waiting.peek();
    while (next != null && ready.size() < MAX_BATCHES_PER_ROUND && isDurableEnough(next)) {
      ready.add(waiting.remove());
      next = waiting.peek();
    }
    if (!ready.isEmpty()) {
      apply(ready);
      return true;
    }
    if (failure.isPresent() && next != null) {
      waiting.forEach(lost -> lost.fail(failure.get()));
      waiting.clear();
      return true;
    }
    return false;
  }

  /** Fails all pending batches without accessing the views. */
  boolean failAll() {
    boolean worked = !waiting.isEmpty();
    StorageException cause = output.failure().orElseGet(StorageException.Closed::new);
    waiting.forEach(lost -> lost.fail(cause));
    waiting.clear();
    return worked;
  }

  /**
   * Applies and completes the batches. If updating the views fails, the batches are put back, so
   * that they are failed with all other pending batches.
   */
  private void apply(List<PendingBatch> ready) {
    boolean done = false;
    try {
      ready.forEach(pendingBatch -> pendingBatch.effects().forEach(views::stage));
      complete(ready);
      done = true;
    } finally {
      if (!done) {
        ready.reversed().forEach(waiting::addFirst);
      }
    }
  }

  private void complete(List<PendingBatch> ready) {
    var grown = views.publish();
    PendingBatch last = ready.getLast();
    applied = last.end();
    for (PendingBatch pendingBatch : ready) {
      if (pendingBatch.number() > 0) {
        rules.applied(pendingBatch.number());
      }
      complete(pendingBatch);
    }
    batches.addAndGet(ready.size());
    if (!grown.isEmpty()) {
      listeners.announce(grown);
    }
  }

  /**
   * Completes the receipt of one batch. A batch that changed nothing was answered from the local
   * views without a log write, so it fails if another member may have become the leader meanwhile.
   * Any other batch needs no such check, because its committed log write proves the leadership.
   */
  private void complete(PendingBatch pendingBatch) {
    if (pendingBatch.effects().isEmpty()) {
      Optional<StorageException> staleness = output.staleness();
      if (staleness.isPresent()) {
        pendingBatch.fail(staleness.get());
        return;
      }
    }
    pendingBatch.complete();
  }

  private boolean isDurableEnough(PendingBatch pendingBatch) {
    return pendingBatch.end() <= output.written() && pendingBatch.required() <= output.durable();
  }
}
