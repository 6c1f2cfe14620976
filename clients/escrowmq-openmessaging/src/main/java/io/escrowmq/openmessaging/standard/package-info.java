/**
 * The driver for OpenMessaging 1.0.0-alpha, the version with a written specification: queues,
 * messages with headers, and two-phase transactions. Start at {@link
 * io.escrowmq.openmessaging.standard.EscrowAccessPoint}.
 */
@NullMarked
package io.escrowmq.openmessaging.standard;

import org.jspecify.annotations.NullMarked;
