/**
 * A meter that uses MQTT and a service that uses RocketMQ's protocol, with no bridge between them.
 * Start at {@code PrepaidMeter}.
 */
@NullMarked
package io.escrowmq.samples.meter;

import org.jspecify.annotations.NullMarked;
