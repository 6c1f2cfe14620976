package io.escrowmq.streams.internal;

/**
 * A format of immutable values. An event that the format preserves is repartitioned in memory
 * without encoding.
 */
public interface LosslessFormat {
  /** Whether the value is known to be equal after encoding and decoding. */
  boolean preserves(Object value);
}
