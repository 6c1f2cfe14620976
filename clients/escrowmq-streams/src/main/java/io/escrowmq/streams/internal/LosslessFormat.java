package io.escrowmq.streams.internal;

/**
 * Marks a format of immutable values that are equal after encoding and decoding. An event that is
 * repartitioned in memory then skips both.
 */
public interface LosslessFormat {}
