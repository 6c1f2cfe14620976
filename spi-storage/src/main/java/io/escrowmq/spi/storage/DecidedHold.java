package io.escrowmq.spi.storage;

/**
 * A released or discarded hold whose outcome the store still remembers; see {@code
 * StorageSettings.decisionRetention}.
 *
 * @param status released or discarded
 */
public record DecidedHold(HoldId id, HoldStatus status) {}
