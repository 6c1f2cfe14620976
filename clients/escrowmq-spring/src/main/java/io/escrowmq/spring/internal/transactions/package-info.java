/**
 * Access to the application's database, and the tracking of Spring's transactions. Not part of the
 * API.
 *
 * <p>{@code WatchedConnection.commit} is the one place where a transaction ends (ADR 42); {@code
 * TransferCostIT} counts its round trips. EscrowMQ's own statements use {@code
 * DatabaseAccess.inTransaction}. A listener or saga step opens its transaction inside {@code
 * ConnectionLimit}, which admits the calls of one connection pool.
 */
@NullMarked
package io.escrowmq.spring.internal.transactions;

import org.jspecify.annotations.NullMarked;
