/**
 * What the OpenMessaging drivers have in common, over the light client: settings, sending, two
 * steps for a transaction, receiving with an acknowledgement for each message. Begin with {@link
 * io.escrowmq.openmessaging.core.Sender} and {@link io.escrowmq.openmessaging.core.Receiver}.
 */
@NullMarked
package io.escrowmq.openmessaging.core;

import org.jspecify.annotations.NullMarked;
