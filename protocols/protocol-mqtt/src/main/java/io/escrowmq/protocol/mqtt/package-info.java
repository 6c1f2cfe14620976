/**
 * MQTT 3.1.1 and 5.0 on one port, plain, with TLS and in WebSockets. This module has the
 * connections; sessions are those of {@code device-topics}. Start at {@code MqttProtocolProvider},
 * then read {@code Connection}.
 */
@NullMarked
package io.escrowmq.protocol.mqtt;

import org.jspecify.annotations.NullMarked;
