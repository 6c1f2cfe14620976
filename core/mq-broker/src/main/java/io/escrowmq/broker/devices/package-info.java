/**
 * The broker's support for device protocols: messages stored together with their table rows,
 * retained messages, and queues that are read without a consumer group. Sessions are managed by the
 * protocols. Start at {@link DeviceSupport}.
 */
@NullMarked
package io.escrowmq.broker.devices;

import org.jspecify.annotations.NullMarked;
