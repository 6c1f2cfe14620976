package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.DeliveryOrder;
import io.escrowmq.broker.offsets.LeaseId;
import io.escrowmq.broker.offsets.MessageLease;
import io.escrowmq.broker.offsets.PopQueueState;
import io.escrowmq.broker.offsets.RedeliveryCandidate;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopServices.Changed;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** The requests that settle popped messages by their receipts, within one round of their queue. */
final class LeaseChanges {

  private final PopQueue.Round round;
  private final RedeliveryReader redeliveries;
  private final TimeSource time;

  LeaseChanges(PopQueue.Round round, RedeliveryReader redeliveries, TimeSource time) {
    this.round = round;
    this.redeliveries = redeliveries;
    this.time = time;
  }

  /** Acknowledges the deliveries, all of which must belong to this queue. */
  List<Delivery.Outcome> ack(List<Delivery> deliveries) {
    PopQueueState state = round.beginLeaseChange();
    List<Delivery.Outcome> outcomes =
        deliveries.stream()
            .map(it -> state == null ? Delivery.Outcome.UNKNOWN : state.ack(it.offset(), idOf(it)))
            .toList();
    int acknowledged = Collections.frequency(outcomes, Delivery.Outcome.DONE);
    round.counts().stale += outcomes.size() - acknowledged;
    round.counts().acknowledged += acknowledged;
    if (state != null) {
      round.onFinished(state, true);
    }
    return outcomes;
  }

  /**
   * Moves a message to a new lease, or to the dead letters after the failure of its last attempt.
   * Without a duration, a message that is given back gets the backoff of its group.
   */
  Changed change(
      Delivery delivery,
      PopLease asked,
      MessageLease.State result,
      Optional<ConsumerFailure> failure) {
    PopQueueState state = round.beginLeaseChange();
    PopLease unchanged = unchanged(delivery);
    if (state == null) {
      return new Changed(Delivery.Outcome.UNKNOWN, unchanged);
    }
    long offset = delivery.offset();
    int failures = state.isInFlight(offset) ? redeliveries.failuresOf(state, offset) : 0;
    if (failure.isPresent() && failures >= redeliveries.maxRetries()) {
      return new Changed(giveUp(delivery, failure.get(), true), unchanged);
    }
    long durationMs =
        asked.invisibleMs() > 0 || result == MessageLease.State.SUSPENDED
            ? asked.invisibleMs()
            : redeliveries.backoffMs(failures, failure.isPresent());
    LeaseId id = new LeaseId(asked.popTimeMs(), asked.generation());
    long nowMs = time.steadyMs();
    Delivery.Outcome outcome =
        state.move(
            offset, idOf(delivery), id, asked.popTimeMs() + durationMs, nowMs + durationMs, result);
    MessageLease lease = state.leaseOf(offset);
    if (outcome != Delivery.Outcome.DONE || lease == null) {
      return new Changed(outcome, unchanged);
    }
    onChanged(new DeliveryOrder(state, nowMs), lease, failure);
    return new Changed(outcome, new PopLease(asked.popTimeMs(), durationMs, asked.generation()));
  }

  static PopLease unchanged(Delivery delivery) {
    return new PopLease(delivery.popTimeMs(), 0, delivery.generation());
  }

  /** Whether a failure has led to a retry. The last attempt's exception is in the dead letter. */
  static boolean isRetried(Delivery delivery, Changed changed) {
    return changed.outcome() == Delivery.Outcome.DONE
        && !changed.lease().equals(unchanged(delivery));
  }

  private void onChanged(
      DeliveryOrder order, MessageLease lease, Optional<ConsumerFailure> failure) {
    long offset = lease.attempts().firstKey();
    long key = lease.traitsOf(offset).key();
    failure.ifPresent(it -> order.onFailure(offset, key, it));
    if (!lease.state().isRunning()) {
      order.recallSuccessors(offset, key);
    }
    if (lease.isExpired(order.nowMs())) {
      round.wake();
    }
  }

  /**
   * Changes the lease expiry of these messages and of all messages that were leased together with
   * them.
   */
  List<Delivery.Outcome> hold(List<Delivery> deliveries, long invisibleMs) {
    PopQueueState state = round.beginLeaseChange();
    if (state == null) {
      return Collections.nCopies(deliveries.size(), Delivery.Outcome.UNKNOWN);
    }
    if (invisibleMs == 0) {
      round.wake();
    }
    long visibleAtMs = time.nowMs() + invisibleMs;
    long endsAtMs = time.steadyMs() + invisibleMs;
    return deliveries.stream()
        .map(it -> state.hold(it.offset(), idOf(it), visibleAtMs, endsAtMs))
        .toList();
  }

  /** Moves the message to the dead-letter topic. */
  Delivery.Outcome giveUp(Delivery delivery, ConsumerFailure failure, boolean keyWaits) {
    PopQueueState state = round.beginLeaseChange();
    if (state == null) {
      return Delivery.Outcome.UNKNOWN;
    }
    long offset = delivery.offset();
    Delivery.Outcome outcome = state.checkLease(offset, idOf(delivery));
    MessageLease lease = state.leaseOf(offset);
    if (outcome == Delivery.Outcome.DONE && lease != null) {
      RedeliveryCandidate last =
          new RedeliveryCandidate(offset, state.attemptOf(offset) + 1, lease.traitsOf(offset));
      round.apply(
          state,
          redeliveries.deadLetter(state, last, failure, redeliveries.maxRetries(), keyWaits));
    }
    return outcome;
  }

  private static LeaseId idOf(Delivery delivery) {
    return new LeaseId(delivery.popTimeMs(), delivery.generation());
  }
}
