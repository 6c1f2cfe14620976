/**
 * CoAP (RFC 7252) with Observe (RFC 7641) and block-wise bodies (RFC 7959). Eclipse Californium has
 * the datagrams, their repetitions and DTLS; here are the routes. Start at {@code
 * CoapProtocolProvider}, then read {@code CoapRoutes}.
 */
@NullMarked
package io.escrowmq.protocol.coap;

import org.jspecify.annotations.NullMarked;
