package io.escrowmq.tx.requests;

import io.escrowmq.spi.storage.HoldId;

/**
 * A transaction event for other components. Events are delivered after the change is durable, on
 * any thread. Listeners must not block or throw.
 */
public sealed interface TransactionEvent {

  /**
   * A transaction was committed or rolled back.
   *
   * @param openMs the time from the half message to the decision, in milliseconds
   */
  record Decided(long openMs) implements TransactionEvent {}

  /**
   * A message was committed and waits for its delivery time.
   *
   * @param visibleAtMs the delivery time, in milliseconds since the epoch
   */
  record Scheduled(HoldId id, long visibleAtMs) implements TransactionEvent {}
}
