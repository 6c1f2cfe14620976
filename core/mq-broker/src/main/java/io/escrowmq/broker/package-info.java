/**
 * The broker: topics, groups, sending, delivery, retry and dead letters, delay, ordering, and the
 * way from wire protocols to the transaction coordinator. It knows no network and no engine.
 *
 * <p>Start at {@link io.escrowmq.broker.Broker}, which puts the features together, a package for
 * each. A package knows only those named before it: {@code settings}, {@code runtime}, {@code
 * filter}, {@code messages}, {@code audit}, {@code topics}, {@code offsets}, {@code members},
 * {@code sending}, {@code pop}, {@code consuming}, {@code letters}, {@code retention}, {@code
 * intake} and {@code operating}. What a client may call is the door {@link
 * io.escrowmq.spi.protocol.BrokerServices}; everything durable goes through {@link
 * io.escrowmq.spi.storage.Storage}.
 */
@NullMarked
package io.escrowmq.broker;

import org.jspecify.annotations.NullMarked;
