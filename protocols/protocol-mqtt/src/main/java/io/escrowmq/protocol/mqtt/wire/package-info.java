/**
 * The wire format of MQTT 3.1.1 and 5.0 (source: the two OASIS standards; numbers such as
 * MQTT-1.5.4-1 refer to statements of 5.0). Decoding is strict: a packet that the standard calls
 * malformed is never passed on. Start at {@code PacketDecoder} and {@code PacketWriter}.
 */
@NullMarked
package io.escrowmq.protocol.mqtt.wire;

import org.jspecify.annotations.NullMarked;
