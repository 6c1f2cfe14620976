/**
 * MQTT 3.1.1 and 5.0 on one port: plaintext, over TLS and over WebSocket. This module handles the
 * connections; {@code device-topics} manages the sessions. Start at {@code MqttProtocolProvider},
 * then read {@link MqttConnection}.
 */
@NullMarked
package io.escrowmq.protocol.mqtt;

import org.jspecify.annotations.NullMarked;
