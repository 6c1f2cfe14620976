package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.views.Views;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Applies sequenced batches to the views and completes their receipts, in log order, as soon as the batches have the requested durability. Confined to the engine thread.
 */
final class Committer {

  private static final int MOST_PER_ROUND = 2048;

  private final LogOutput output;
  private final Views views;
  private final MutationRules rules;
  private final AppendListeners listeners;
  private final ArrayDeque<Pending> waiting = new ArrayDeque<>();
  private final AtomicLong batches = new AtomicLong();
  private volatile long applied;
  private volatile Views.Agreed agreed;

  Committer(
      LogOutput output, Views views, MutationRules rules, AppendListeners listeners, long applied) {
    this.output = output;
    this.views = views;
    this.rules = rules;
    this.listeners = listeners;
    this.applied = applied;
    this.agreed = views.lastCheckpoint().agreed();
  }

  /**
   * Returns the output whose progress this committer waits for.
   */
  LogOutput output() {
    return output;
  }

  void add(Pending pending) {
    waiting.add(pending);
  }

  /**
   * Returns the log position up to which the views are up to date.
   */
  long applied() {
    return applied;
  }

  /**
   * Returns the last replicated entry that the views reflect, in a replicated store.
   */
  Views.Agreed agreed() {
    return agreed;
  }

  /**
   * Records that the views reflect all entries up to this one.
   */
  void noteAgreed(Views.Agreed entry) {
    agreed = entry;
  }

  /**
   * Records that frames from another member were applied to the views. No batch may be pending.
   */
  void replayed(long end, Map<QueueId, Long> grown) {
    applied = end;
    if (!grown.isEmpty()) {
      listeners.announce(grown);
    }
  }

  /**
   * Fails and removes the pending batches that end after the log position; they will never take effect.
   */
  void dropAfter(long position, StorageException why) {
    Pending last = waiting.peekLast();
    while (last != null && last.end() > position) {
      waiting.removeLast().fail(why);
      last = waiting.peekLast();
    }
  }

  /**
   * Fails the receipts of all pending batches, although the batches may still take effect.
   */
  void answerUnknown(StorageException why) {
    waiting.forEach(pending -> pending.fail(why));
  }

  /**
   * Returns the number of batches completed so far.
   */
  long batches() {
    return batches.get();
  }

  boolean isIdle() {
    return waiting.isEmpty();
  }

  /**
   * Returns whether a pending batch can be completed.
   */
  boolean hasWork() {
    Pending first = waiting.peek();
    return first != null && (isSafe(first) || output.failure().isPresent());
  }

  /**
   * Applies and completes the batches that have the requested durability. Returns false if there was nothing to do.
   */
  boolean commitReady() {
    Optional<StorageException> failure = output.failure();
    List<Pending> ready = new ArrayList<>();
    Pending next = waiting.peek();
    while (next != null && ready.size() < MOST_PER_ROUND && isSafe(next)) {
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

  /**
   * Fails all pending batches without accessing the views.
   */
  boolean failAll() {
    boolean worked = !waiting.isEmpty();
    StorageException why = output.failure().orElseGet(StorageException.Closed::new);
    waiting.forEach(lost -> lost.fail(why));
    waiting.clear();
    return worked;
  }

  /**
   * If the views fail, the batches are put back, so that they are failed with all other pending batches.
   */
  private void apply(List<Pending> ready) {
    boolean done = false;
    try {
      ready.forEach(pending -> pending.effects().forEach(views::stage));
      answer(ready);
      done = true;
    } finally {
      if (!done) {
        ready.reversed().forEach(waiting::addFirst);
      }
    }
  }

  private void answer(List<Pending> ready) {
    var grown = views.publish();
    Pending last = ready.getLast();
    applied = last.end();
    for (Pending pending : ready) {
      if (pending.number() > 0) {
        rules.applied(pending.number());
      }
      answer(pending);
    }
    batches.addAndGet(ready.size());
    if (!grown.isEmpty()) {
      listeners.announce(grown);
    }
  }

  /**
   * A batch without effects was decided from the views alone, so it succeeds only if the views are known to have been current after the read. For all other batches, the successful log write proves that.
   */
  private void answer(Pending pending) {
    if (pending.effects().isEmpty()) {
      Optional<StorageException> doubt = output.doubt();
      if (doubt.isPresent()) {
        pending.fail(doubt.get());
        return;
      }
    }
    pending.complete();
  }

  private boolean isSafe(Pending pending) {
    return pending.end() <= output.written() && pending.required() <= output.durable();
  }
}
