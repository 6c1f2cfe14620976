package io.escrowmq.broker.recovery;

/** A count of automatic repairs. */
public enum RepairKind {
  /** Messages that a relay has sent again. */
  MESSAGES_RESENT,
  /** Messages that a consumer group reads again. */
  MESSAGES_REREAD,
  /** Groups that returned to their stored offsets, counted on each shard. */
  CONSUMERS_RETURNED
}
