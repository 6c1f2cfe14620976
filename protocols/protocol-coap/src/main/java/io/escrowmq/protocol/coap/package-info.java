/**
 * CoAP (RFC 7252) with Observe (RFC 7641) and block-wise transfers (RFC 7959). Eclipse Californium
 * handles datagrams, retransmission and DTLS; this package implements the routes. Start at {@code
 * CoapProtocolProvider}, then read {@code CoapRoutes}.
 */
@NullMarked
package io.escrowmq.protocol.coap;

import org.jspecify.annotations.NullMarked;
