/**
 * The broker: topics, groups, sending, delivery, retries and dead letters, delays, ordering, and
 * the path from wire protocols to the transaction coordinator. It is independent of the network and
 * of storage engines.
 *
 * <p>Start at {@link io.escrowmq.broker.MessageBroker}, which assembles the features, each in its
 * own package. A package may depend only on those listed before it: {@code settings}, {@code
 * runtime}, {@code filter}, {@code messages}, {@code audit}, {@code topics}, {@code offsets},
 * {@code members}, {@code sending}, {@code pop}, {@code consuming}, {@code letters}, {@code
 * retention}, {@code intake} and {@code operating}. Clients' requests enter through {@link
 * io.escrowmq.spi.protocol.BrokerServices}, and all durable state goes through {@link
 * io.escrowmq.spi.storage.Storage}.
 */
@NullMarked
package io.escrowmq.broker;

import org.jspecify.annotations.NullMarked;
