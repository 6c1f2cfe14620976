package io.escrowmq.spi.storage;

/**
 * A released or discarded hold that is still within the decision retention.
 *
 * @param status released or discarded
 */
public record DecidedHold(HoldId id, HoldStatus status) {}
