/**
 * Access to the application's database, and the tracking of Spring's transactions. Not part of the
 * API.
 *
 * <p>A statement in the application's transaction uses {@code WatchedConnection.runPlain}, or is a
 * {@code DeferredStatement} if it can wait for the commit (ADR 42); {@code TransferCostIT} counts
 * the round trips. A listener or saga step opens its transaction inside {@code ConnectionLimit},
 * which admits the calls of one connection pool.
 */
@NullMarked
package io.escrowmq.spring.internal.transactions;

import org.jspecify.annotations.NullMarked;
