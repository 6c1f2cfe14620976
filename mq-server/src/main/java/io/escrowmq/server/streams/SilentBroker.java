package io.escrowmq.server.streams;

/**
 * A broker that did not respond to a request.
 *
 * @param detail the reason
 */
public record SilentBroker(String broker, String detail) {}
