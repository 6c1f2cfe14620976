package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.DecisionLoop.Step;
import io.escrowmq.tx.counts.UndecidedCounter;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.TxHandle;

/**
 * Applies the side effects of a stored change to a transaction: updates the check-back schedule and
 * the metrics, and notifies listeners.
 */
final class TransactionEffects {

  private final TimeSource time;
  private final TransactionEventReporter events;
  private final GroupCheckSchedule schedule;
  private final UndecidedCounter counter;

  TransactionEffects(
      TimeSource time,
      TransactionEventReporter events,
      GroupCheckSchedule schedule,
      UndecidedCounter counter) {
    this.counter = counter;
    this.time = time;
    this.events = events;
    this.schedule = schedule;
  }

  TimeSource time() {
    return time;
  }

  TransactionSpans spans() {
    return events.spans();
  }

  void held(TransactionStateMachine.Held held) {
    adopted(held);
    events.prepared();
  }

  /** Like {@link #held}, for a transaction that its first shard has counted already. */
  void adopted(TransactionStateMachine.Held held) {
    HoldAttributes attributes = held.open().attributes();
    schedule.opened(attributes.producerGroup(), held.txHandle(), attributes.firstCheckAtMs());
    counter.opened(held.txHandle().holdId());
    events.spans().held(held);
  }

  void moved(TxHandle handle, HoldAttributes attributes) {
    schedule.decided(attributes.producerGroup(), handle, attributes.firstCheckAtMs());
    counter.closed(handle.holdId());
  }

  void decided(DecisionRequest request, HoldAttributes attributes) {
    schedule.decided(attributes.producerGroup(), request.handle(), attributes.firstCheckAtMs());
    counter.closed(request.handle().holdId());
    events.decided(
        request.decision().orElseThrow(), Math.max(0, time.nowMs() - attributes.heldAtMs()));
    events.spans().decided(request, attributes);
  }

  /**
   * Notifies the listener of a committed message that must wait for its delivery time.
   *
   * @param visibleAtMs the delivery time, in milliseconds since the epoch; 0 if the message is
   *     visible immediately
   */
  void committed(HoldId message, long visibleAtMs) {
    if (visibleAtMs > 0) {
      events.scheduled(message, visibleAtMs);
    }
  }

  /** Notifies the listener of the messages that a batch has scheduled for their delivery time. */
  void scheduled(WriteBatch batch) {
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Reschedule delayed) {
        committed(delayed.id(), delayed.wakeAtMs());
      }
    }
  }

  /** Resumes check-backs for a parked transaction. */
  void rearmed(TxHandle handle, HoldAttributes attributes, DecisionMaker decider) {
    schedule.add(attributes.producerGroup(), handle, time.nowMs());
    counter.changed(handle.holdId());
    events.rearmed(handle, decider);
  }

  void rollbackRefused(DecisionRequest request, String sender) {
    events.rollbackRefused(request, sender);
    counter.changed(request.handle().holdId());
  }

  /**
   * Handles a conflicting request (row T8 in {@code docs/reference/transactions.md}). The recorded
   * decision is kept, and the request is written to the audit trail before the response. An
   * operator's request raises no alarm, because it says nothing about the producer's database.
   */
  <R> Step<R> conflict(DecisionRequest request, Decision recorded, R response) {
    return new Step.Write<>(
        TransactionStateMachine.conflict(request, recorded, time.nowMs()),
        _ -> {
          if (!request.isManual()) {
            events.conflicted(request, recorded);
          }
          return new Step.Complete<>(response);
        });
  }
}
