/**
 * What protocols for devices need of the broker: paths, messages that are stored together with
 * rows, queues that are read without a group, retained messages, and what operators see of it all.
 * Start at {@code DevicePlace} and {@code DeviceServices}.
 */
@NullMarked
package io.escrowmq.spi.protocol.devices;

import org.jspecify.annotations.NullMarked;
