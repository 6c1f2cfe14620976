package io.escrowmq.spring;

import org.apache.rocketmq.common.message.MessageExt;

/**
 * Describes a listener's failure on a message.
 *
 * @param group the listener's group
 * @param attempt the delivery number, starting at 1
 * @param failure the exception that the method threw
 * @param usual the next step that applies by default
 */
public record FailedDelivery(
    String group, MessageExt message, int attempt, Exception failure, NextStep usual) {}
