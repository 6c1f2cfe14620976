package io.escrowmq.spring;

/**
 * A listener failed on a message.
 *
 * @param group the listener's
 * @param attempt the first delivery is 1
 * @param failure what the method threw
 * @param usual what happens if nobody decides otherwise
 */
public record ReceiveError(
    String group, IncomingMessage message, int attempt, Exception failure, NextStep usual) {}
