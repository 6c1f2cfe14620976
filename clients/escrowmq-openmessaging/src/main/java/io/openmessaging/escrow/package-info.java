/**
 * Where OpenMessaging looks for the driver of an address that begins with {@code oms:escrow:}. What
 * it does is in {@link io.escrowmq.openmessaging.standard}.
 */
@NullMarked
package io.openmessaging.escrow;

import org.jspecify.annotations.NullMarked;
