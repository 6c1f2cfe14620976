/**
 * The packets of MQTT 3.1.1 and 5.0 as bytes (source: the two OASIS standards; numbers such as
 * MQTT-1.5.4-1 are statements of 5.0). Reading is strict: what the standard calls malformed is
 * never passed on. Start at {@code PacketDecoder} and {@code PacketWriter}.
 */
@NullMarked
package io.escrowmq.protocol.mqtt.wire;

import org.jspecify.annotations.NullMarked;
