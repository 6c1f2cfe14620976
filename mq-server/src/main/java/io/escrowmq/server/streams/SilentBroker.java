package io.escrowmq.server.streams;

/**
 * A broker that was asked, and has not answered.
 *
 * @param detail why
 */
public record SilentBroker(String broker, String detail) {}
