/**
 * The broker: topics, groups, sending, delivery, retries and dead letters, delays, ordering, and
 * the path from wire protocols to the transaction coordinator. It is independent of the network and
 * of storage engines.
 *
 * <p>Start at {@link io.escrowmq.broker.MessageBroker}, which assembles the features, each in its
 * own package. The packages have no dependency cycles; {@code settings} and {@code runtime} are at
 * the bottom. Clients' requests enter through {@link io.escrowmq.spi.protocol.BrokerServices}, and
 * all durable state goes through {@link io.escrowmq.spi.storage.Storage}.
 */
@NullMarked
package io.escrowmq.broker;

import org.jspecify.annotations.NullMarked;
