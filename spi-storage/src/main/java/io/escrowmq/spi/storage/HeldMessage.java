package io.escrowmq.spi.storage;

/**
 * A hold's metadata and a heap copy of its message. The message has no queue offset or position
 * until the hold is released.
 */
public record HeldMessage(HoldEntry entry, Message message) {}
