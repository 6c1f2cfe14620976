package io.escrowmq.spring;

/**
 * Describes a listener's failure on a message.
 *
 * @param group the listener's group
 * @param attempt the delivery number, starting at 1
 * @param failure the exception that the method threw
 * @param usual the next step that applies by default
 */
public record ReceiveError(
    String group, IncomingMessage message, int attempt, Exception failure, NextStep usual) {}
