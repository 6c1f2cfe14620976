/**
 * The package in which OpenMessaging looks up the driver {@code escrow}. The implementation is in
 * {@link io.escrowmq.openmessaging.pubsub}.
 */
@NullMarked
package io.openmessaging.escrow;

import org.jspecify.annotations.NullMarked;
