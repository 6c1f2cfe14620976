/**
 * The driver for OpenMessaging 2.2.1-pubsub: topics, tags, listeners and pull consumers. Start at
 * {@link io.escrowmq.openmessaging.pubsub.EscrowAccessPoint}.
 */
@NullMarked
package io.escrowmq.openmessaging.pubsub;

import org.jspecify.annotations.NullMarked;
