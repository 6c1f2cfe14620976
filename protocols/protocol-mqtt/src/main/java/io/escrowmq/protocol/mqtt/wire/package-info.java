/**
 * The wire format of MQTT 3.1.1 and 5.0 (source: the two OASIS standards; numbers such as
 * MQTT-1.5.4-1 refer to statements of 5.0). Decoding is strict: a packet that the standard calls
 * malformed is never passed on. Start at {@code PacketDecoder} and {@code PacketWriter}.
 *
 * <p>The package does not use {@code netty-codec-mqtt}. Its decoder silently repairs malformed
 * packets, such as one with two topic aliases ({@code NettyDecoderComparisonTest}). Its encoder
 * needs a buffer and a channel write for each packet: with batches of 64 messages of 256 bytes on
 * an {@code EmbeddedChannel}, 0.5 to 0.8 microseconds for a message, against 0.1.
 */
@NullMarked
package io.escrowmq.protocol.mqtt.wire;

import org.jspecify.annotations.NullMarked;
