package io.escrowmq.light;

/**
 * A broker has stored a message.
 *
 * @param id by which the console and {@code ./mq message} find it
 * @param broker its name
 * @param offset in the queue; of no meaning for a message with a delivery time
 */
public record Sent(String id, String topic, String broker, int queue, long offset) {}
