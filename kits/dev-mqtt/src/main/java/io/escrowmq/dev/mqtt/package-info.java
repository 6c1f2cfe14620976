/**
 * An MQTT client for tests and measurements. It does nothing by itself, so a test can leave out any
 * step, and it shares no code with the server. Start at {@code Device}; {@code Meter} and {@code
 * Collector} keep a session through any number of connections.
 */
@NullMarked
package io.escrowmq.dev.mqtt;

import org.jspecify.annotations.NullMarked;
