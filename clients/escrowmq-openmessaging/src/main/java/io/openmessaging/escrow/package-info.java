/**
 * The package in which OpenMessaging looks up the driver for URLs that start with {@code
 * oms:escrow:}. The implementation is in {@link io.escrowmq.openmessaging.standard}.
 */
@NullMarked
package io.openmessaging.escrow;

import org.jspecify.annotations.NullMarked;
