/**
 * The protocol SPI, which is the only way for a wire protocol to call the broker.
 *
 * <p>Start at {@link io.escrowmq.spi.protocol.ProtocolProvider}, which a protocol implements, and
 * {@link io.escrowmq.spi.protocol.BrokerServices}, which a protocol calls. A protocol translates
 * frames into calls and results into responses. The broker is responsible for topics, groups,
 * delivery rules and limits on in-flight memory.
 */
@NullMarked
package io.escrowmq.spi.protocol;

import org.jspecify.annotations.NullMarked;
