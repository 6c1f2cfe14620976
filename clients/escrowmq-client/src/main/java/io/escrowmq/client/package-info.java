/**
 * Multi-message transactions on top of the official RocketMQ client: add messages to any topics,
 * run the local transaction, then commit or roll back once. Start with {@link
 * io.escrowmq.client.EscrowTransactions}.
 */
@NullMarked
package io.escrowmq.client;

import org.jspecify.annotations.NullMarked;
