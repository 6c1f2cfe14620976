/**
 * The protocol SPI, which is the only way for a wire protocol to call the broker.
 *
 * <p>A protocol implements three types:
 *
 * <ul>
 *   <li>{@link io.escrowmq.spi.protocol.ProtocolProvider}, which the server finds and starts;
 *   <li>{@link io.escrowmq.spi.protocol.ProtocolServer}, the running listener;
 *   <li>{@link io.escrowmq.spi.protocol.ClientConnection}, through which the broker reaches a
 *       client.
 * </ul>
 *
 * <p>The protocol calls {@link io.escrowmq.spi.protocol.BrokerServices}, which the broker
 * implements, and needs no type that is marked {@link io.escrowmq.spi.storage.Internal}. A protocol
 * translates frames into calls and results into responses. The broker is responsible for topics,
 * groups, delivery rules and limits on in-flight memory.
 */
@NullMarked
package io.escrowmq.spi.protocol;

import org.jspecify.annotations.NullMarked;
