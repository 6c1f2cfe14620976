/**
 * The broker's side of protocols for devices: their messages with the rows that belong to them,
 * retained messages, and queues that are read without a group. Sessions are the protocols' own.
 * Start at {@code Devices}.
 */
@NullMarked
package io.escrowmq.broker.devices;

import org.jspecify.annotations.NullMarked;
