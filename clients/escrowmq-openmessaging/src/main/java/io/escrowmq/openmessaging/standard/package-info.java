/**
 * The driver for OpenMessaging 1.0.0-alpha, the written standard: queues, messages with headers,
 * and transactions in two steps. Begin with {@link
 * io.escrowmq.openmessaging.standard.EscrowAccessPoint}.
 */
@NullMarked
package io.escrowmq.openmessaging.standard;

import org.jspecify.annotations.NullMarked;
