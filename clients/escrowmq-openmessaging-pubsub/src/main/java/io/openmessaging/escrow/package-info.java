/**
 * Where OpenMessaging looks for the driver {@code escrow}. What it does is in {@link
 * io.escrowmq.openmessaging.pubsub}.
 */
@NullMarked
package io.openmessaging.escrow;

import org.jspecify.annotations.NullMarked;
