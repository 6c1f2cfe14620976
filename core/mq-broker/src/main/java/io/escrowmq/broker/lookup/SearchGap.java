package io.escrowmq.broker.lookup;

/**
 * A place that a lookup did not search completely.
 *
 * @param detail the part that was not searched, the reason and the remedy
 */
public record SearchGap(Place place, String detail) {

  /** A place where a message can be. Sagas count as transactions. */
  public enum Place {
    OUTBOXES,
    TRANSACTIONS,
    DELAYED,
    TOPICS,
    ARCHIVE,
    /** A whole broker of the cluster. */
    BROKER
  }
}
