package io.escrowmq.broker.incarnations;

/** The result of comparing a position with a shard's history. */
public enum PositionStatus {
  /** The shard has all writes before the position. */
  VALID,
  /** The position proves that the shard went back in time. */
  LOST,
  /** The position cannot be trusted, but proves nothing: it is too old, or of another shard. */
  UNKNOWN
}
