package io.escrowmq.broker.recovery;

/** A count of automatic repairs. */
public enum Repair {
  /** Messages that a relay has sent again. */
  MESSAGES_RESENT,
  /** Messages that a consumer group reads again. */
  MESSAGES_REREAD,
  /** Positions of consumers that returned to their group's stored offset. */
  CONSUMERS_RETURNED,
  /** Queues of links that have resumed. */
  LINKS_RESUMED
}
