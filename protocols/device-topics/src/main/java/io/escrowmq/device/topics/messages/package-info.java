/**
 * The message model of devices, and its stored form, which clients of other protocols see as an
 * ordinary message. Start at {@link DeviceMessage} and {@link DeviceMessageCodec}.
 */
@NullMarked
package io.escrowmq.device.topics.messages;

import org.jspecify.annotations.NullMarked;
