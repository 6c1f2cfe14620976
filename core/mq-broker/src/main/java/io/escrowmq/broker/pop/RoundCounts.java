package io.escrowmq.broker.pop;

/**
 * The message counts of the POP requests that share one write. The counts are added to {@link
 * PopCounters} when that write has succeeded. Not thread-safe.
 */
final class RoundCounts {

  /**
   * True if the round delivers ordered messages, or confirms an operation such as an
   * acknowledgement to a client. Such a round is written with the store's configured durability.
   * Other rounds contain only unordered deliveries, whose leases may be lost in a power failure;
   * the messages are then delivered again.
   */
  boolean requiresDurability;

  int popped;
  long poppedBytes;
  int redelivered;
  int acknowledged;
  int stale;
  int deadLettered;
  int lost;

  void addTo(PopCounters counters) {
    counters.popped.add(popped);
    counters.redelivered.add(redelivered);
    counters.acknowledged.add(acknowledged);
    counters.stale.add(stale);
    counters.deadLettered.add(deadLettered);
    counters.lost.add(lost);
  }
}
