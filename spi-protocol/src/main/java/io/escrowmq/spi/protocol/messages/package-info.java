/**
 * Messages and subscriptions for protocols other than RocketMQ's, so that adapters need not encode
 * properties or manage leases themselves. Start at {@code PlainMessage} and {@code
 * PushSubscription}.
 */
@NullMarked
package io.escrowmq.spi.protocol.messages;

import org.jspecify.annotations.NullMarked;
