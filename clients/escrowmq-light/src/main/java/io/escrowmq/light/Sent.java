package io.escrowmq.light;

/**
 * The result of a successful send.
 *
 * @param id the id by which the console and {@code ./mq message} find the message
 * @param broker the broker name
 * @param offset the queue offset; undefined for a message with a delivery time
 */
public record Sent(String id, String topic, String broker, int queue, long offset) {}
