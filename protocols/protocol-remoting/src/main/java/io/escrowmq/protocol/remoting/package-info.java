/**
 * The RocketMQ remoting protocol for official 4.x and 5.x clients, implemented as an adapter over
 * the protocol SPI. Name server and broker run in one process, and every listener serves every
 * request.
 *
 * <p>Start with {@link io.escrowmq.protocol.remoting.RemotingProtocolProvider}. A request passes
 * from {@link io.escrowmq.protocol.remoting.RemotingConnection} (one per connection: back pressure,
 * responses) through {@link io.escrowmq.protocol.remoting.RequestDispatcher} to one of the {@code
 * *Handler} classes, which calls the broker. Requests that only admin tools send go to the package
 * {@code admin}. {@code RequestParser} parses sends and requests about a client's own state. Every
 * other request is parsed by its handler, so adding such a request means adding a case there.
 *
 * <p>A new request needs a constant in {@code RequestCodes}, and a new subject needs a record in
 * {@code RemotingRequest} and a case in {@code RequestDispatcher}. List the request in {@code
 * RequestParser.json} if it has a JSON body, in {@code ConnectionInFlightLimiter.isLongPoll} if it
 * is a long poll, and in {@code RemotingAuthenticator.needsQuotaSlot} if it moves messages. Then
 * regenerate the table of request codes, as CONTRIBUTING.md shows.
 */
@NullMarked
package io.escrowmq.protocol.remoting;

import org.jspecify.annotations.NullMarked;
