/**
 * The code that the OpenMessaging drivers share, built on the light client: settings, sending,
 * two-phase transactions, and receiving with per-message acknowledgement. Start at {@link
 * io.escrowmq.openmessaging.core.DriverSender} and {@link
 * io.escrowmq.openmessaging.core.PopReceiver}.
 */
@NullMarked
package io.escrowmq.openmessaging.core;

import org.jspecify.annotations.NullMarked;
