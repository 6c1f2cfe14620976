/**
 * The broker: topics, groups, sending, delivery, retries and dead letters, delays, ordering, and
 * the path from wire protocols to the transaction coordinator. It is independent of the network and
 * of storage engines.
 *
 * <p>Start at {@link io.escrowmq.broker.MessageBroker}, which assembles the features, each in its
 * own package. The packages have no dependency cycles; {@code settings} and {@code runtime} are at
 * the bottom. Clients' requests enter through {@link io.escrowmq.spi.protocol.BrokerServices}, and
 * all durable state goes through {@link io.escrowmq.spi.storage.Storage}.
 *
 * <p>A feature with timers, retention, waiting requests, statistics, or state of a topic or group
 * is a {@code BrokerFeature}, listed once in {@code BrokerComponents}. It schedules its own tasks,
 * and deletes its own state with a topic or group; {@code RecreatedGroupTest} has a row for each
 * kind of state. Work that the broker repeats by itself after a rewind passes {@code
 * RestoredWorkGuard} (ADR 38).
 */
@NullMarked
package io.escrowmq.broker;

import org.jspecify.annotations.NullMarked;
