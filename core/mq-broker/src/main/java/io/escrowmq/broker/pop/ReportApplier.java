package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.DeliveryOrder;
import io.escrowmq.broker.offsets.GroupCursor;
import io.escrowmq.broker.offsets.KeyHashes;
import io.escrowmq.broker.offsets.LeaseId;
import io.escrowmq.broker.offsets.MessageLease;
import io.escrowmq.broker.offsets.MessageLease.State;
import io.escrowmq.broker.offsets.MessageLease.Traits;
import io.escrowmq.broker.offsets.PopQueueState;
import io.escrowmq.broker.offsets.RedeliveryCandidate;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.Entry;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the entries of one {@link ProgressReport} to its queue, in as many rounds as their rows
 * need. Used by one thread at a time.
 */
final class ReportApplier {

  /** The offsets whose entries had no effect, because the reader does not hold them. */
  final List<Long> stale = new ArrayList<>();

  /** The entries that have counted an attempt, and await a retry. */
  final List<Entry> failed = new ArrayList<>();

  private final ProgressReport report;
  private final GroupCursor cursor;
  private final RedeliveryReader redeliveries;
  private final TimeSource time;
  private final LongFunction<PopLease> newLease;
  private final Set<LeaseId> renewed = new HashSet<>();
  private @Nullable Set<Long> reported;
  private int next;

  ReportApplier(
      ProgressReport report, PopQueue queue, TimeSource time, LongFunction<PopLease> newLease) {
    this.report = report;
    this.cursor = queue.cursor();
    this.redeliveries = queue.redeliveries();
    this.time = time;
    this.newLease = newLease;
  }

  /**
   * Applies entries while the round has room. Returns true when all are applied.
   *
   * @param owns whether the reader owns the queue, and so may record the messages that it pulled
   */
  boolean apply(PopQueue.Round round, PopQueueState state, boolean owns) {
    round.counts().requiresDurability = true;
    DeliveryOrder order = new DeliveryOrder(state, time.steadyMs());
    do {
      if (next < report.entries().size()) {
        apply(round, order, report.entries().get(next), owns);
        next++;
      }
    } while (next < report.entries().size() && round.hasRoom());
    round.onFinished(state, !report.entries().isEmpty());
    return next == report.entries().size();
  }

  private void apply(PopQueue.Round round, DeliveryOrder order, Entry entry, boolean owns) {
    PopQueueState state = order.state();
    long offset = entry.offset();
    MessageLease lease = state.leaseOf(offset);
    long key = KeyHashes.of(entry.orderingKey(), report.reader().order());
    if (lease != null) {
      if (!holds(order, lease, entry)) {
        stale.add(offset);
      } else if (lease.state().isRunning() || entry.outcome() == Outcome.DONE) {
        settle(round, order, entry, lease, lease.traitsOf(offset));
      }
    } else if (order.isRecorded(offset, key)) {
      onRecorded(order, entry, key, owns);
    } else if (owns && offset >= state.cursor()) {
      settle(round, order, entry, null, new Traits(key, cursor.tenure().crashesOf(offset)));
    } else if (entry.outcome() != Outcome.DONE) {
      stale.add(offset);
    }
  }

  /** A late delivery must not revive a lease whose key another reader has taken over. */
  private boolean holds(DeliveryOrder order, MessageLease lease, Entry entry) {
    boolean renews = entry.outcome() == Outcome.RUNNING || entry.outcome() == Outcome.ALONE;
    return lease.reader().equals(report.reader().id())
        && !(renews && order.followsOtherReader(entry.offset()));
  }

  /** The message waits or is dead: the report is a repetition, or the message was recalled. */
  private void onRecorded(DeliveryOrder order, Entry entry, long key, boolean owns) {
    if (entry.outcome() == Outcome.DONE && owns && order.isFirstWaiting(entry.offset(), key)) {
      order.state().remove(entry.offset(), key);
    } else if (entry.outcome() != Outcome.RETURNED && entry.outcome() != Outcome.DEAD) {
      stale.add(entry.offset());
    }
  }

  private void settle(
      PopQueue.Round round,
      DeliveryOrder order,
      Entry entry,
      @Nullable MessageLease lease,
      Traits traits) {
    PopQueueState state = order.state();
    long offset = entry.offset();
    switch (entry.outcome()) {
      case RUNNING, ALONE -> run(state, entry, lease, traits);
      case DONE -> {
        state.remove(offset, traits.key());
        round.counts().acknowledged += lease == null ? 0 : 1;
      }
      case RETURNED -> {
        long delayMs = Math.max(0, entry.delayMs());
        if (delayMs == 0
            && traits.key() != KeyHashes.NONE
            && traits.crashes() == 0
            && state.attemptOf(offset) == 0) {
          state.addWaiting(offset, traits.key());
        } else {
          lease(state, offset, State.SUSPENDED, delayMs, traits);
        }
        order.recallSuccessors(offset, traits.key());
        round.wake();
      }
      case FAILED, DEAD -> fail(round, order, entry, traits);
    }
  }

  private void run(PopQueueState state, Entry entry, @Nullable MessageLease lease, Traits traits) {
    long durationMs = Math.clamp(report.reader().leaseMs(), 1, PopService.MAX_INVISIBLE_MS);
    // The state belongs to the whole lease, and only one message can run alone.
    boolean alone =
        entry.outcome() == Outcome.ALONE && (lease == null || lease.attempts().size() == 1);
    State running = alone ? State.ALONE : State.DELIVERED;
    if (lease == null) {
      lease(state, entry.offset(), running, durationMs, traits);
      state.confirm(Objects.requireNonNull(state.leaseOf(entry.offset())).id());
    } else if (renewed.add(lease.id())) {
      state.renew(lease, time.nowMs() + durationMs, time.steadyMs() + durationMs, running);
      // The reader may run an earlier delivery, and lack the other messages of this lease.
      if (reportedOffsets().containsAll(lease.attempts().keySet())) {
        state.confirm(lease.id());
      }
    }
  }

  private Set<Long> reportedOffsets() {
    if (reported == null) {
      reported = report.entries().stream().map(Entry::offset).collect(Collectors.toSet());
    }
    return reported;
  }

  private void fail(PopQueue.Round round, DeliveryOrder order, Entry entry, Traits before) {
    PopQueueState state = order.state();
    long offset = entry.offset();
    long key = before.key();
    // The call has returned, so the message has not caused the earlier crashes.
    Traits traits = new Traits(key, 0);
    int earlier = redeliveries.failuresOf(state, offset);
    int maxRetries = maxRetries(state);
    if (entry.outcome() == Outcome.DEAD || earlier >= maxRetries) {
      // A message that has used up its attempts in crashes is reported without a further one.
      int attempts = state.attemptOf(offset) + (earlier > maxRetries ? 0 : 1);
      RedeliveryCandidate last = new RedeliveryCandidate(offset, attempts, traits);
      boolean keyWaits = report.rules().keyWaits();
      try {
        round.apply(
            state, redeliveries.deadLetter(state, last, entry.failure(), maxRetries, keyWaits));
      } catch (BrokerException e) {
        if (e.code() != ErrorCode.STORE_FULL) {
          throw e;
        }
        postponeLetter(order, entry, attempts, before);
      }
      return;
    }
    long delayMs = entry.delayMs() < 0 ? redeliveries.backoffMs(earlier, true) : entry.delayMs();
    lease(state, offset, State.FAILED, delayMs, traits);
    order.onFailure(offset, key, entry.failure());
    order.recallSuccessors(offset, key);
    failed.add(entry);
  }

  /** Repeats the last attempt later, unless the reader has continued with the message's key. */
  private void postponeLetter(DeliveryOrder order, Entry entry, int attempts, Traits traits) {
    PopQueueState state = order.state();
    long offset = entry.offset();
    long key = traits.key();
    if (entry.outcome() == Outcome.DEAD && !report.rules().keyWaits() && key != KeyHashes.NONE) {
      state.remove(offset, key);
      key = KeyHashes.ofGivenUp(offset);
      lease(
          state, offset, State.SUSPENDED, PostponedLetters.RETRY_MS, new Traits(key, 0), attempts);
    } else {
      lease(state, offset, State.SUSPENDED, PostponedLetters.RETRY_MS, traits);
      order.recallSuccessors(offset, key);
    }
    order.onFailure(offset, key, entry.failure());
  }

  /** The group's limit also binds a POP consumer, unless that consumer reads queues in order. */
  private int maxRetries(PopQueueState state) {
    int own = report.rules().maxAttempts() - 1;
    if (own < 0) {
      return redeliveries.maxRetries();
    }
    boolean bound =
        !state.isPulled()
            && report.step() == ProgressReport.Step.LEASES
            && report.reader().order() != KeyOrder.KEY_OR_QUEUE;
    return bound ? Math.min(own, redeliveries.maxRetries()) : own;
  }

  private void lease(
      PopQueueState state, long offset, State result, long durationMs, Traits traits) {
    lease(state, offset, result, durationMs, traits, state.attemptOf(offset));
  }

  private void lease(
      PopQueueState state,
      long offset,
      State result,
      long durationMs,
      Traits traits,
      int attempts) {
    PopLease lease = newLease.apply(Math.min(durationMs, PopService.MAX_INVISIBLE_MS));
    state.lease(
        new MessageLease(
            new LeaseId(lease.popTimeMs(), lease.generation()),
            lease.popTimeMs() + lease.invisibleMs(),
            time.steadyMs() + lease.invisibleMs(),
            "",
            new TreeMap<>(Map.of(offset, attempts)),
            result,
            report.reader().id(),
            Map.of(offset, traits)));
  }
}
