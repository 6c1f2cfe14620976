/**
 * The broker services for device protocols: paths, messages stored atomically with rows, reads
 * without a consumer group, retained messages, and administration. Start at {@code DevicePlace} and
 * {@code DeviceServices}.
 */
@NullMarked
package io.escrowmq.spi.protocol.devices;

import org.jspecify.annotations.NullMarked;
