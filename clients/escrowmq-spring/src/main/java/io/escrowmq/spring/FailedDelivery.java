package io.escrowmq.spring;

import org.apache.rocketmq.common.message.MessageExt;

/**
 * A listener failed on a message.
 *
 * @param group the listener's
 * @param attempt the first delivery is 1
 * @param failure what the method threw
 * @param usual what happens if nobody decides otherwise
 */
public record FailedDelivery(
    String group, MessageExt message, int attempt, Exception failure, NextStep usual) {}
