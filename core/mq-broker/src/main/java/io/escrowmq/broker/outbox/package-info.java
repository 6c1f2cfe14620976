/**
 * The broker's side of the outbox mode: fencing of relays, atomic batches, reports and wake-ups
 * ({@code docs/internals/formats/outbox.md}). Start at {@link
 * io.escrowmq.broker.outbox.OutboxService}.
 *
 * <p>The client's side is {@code RemoteOutboxBrokers} in {@code escrowmq-light}. After a restore,
 * {@code ClaimReconciler} in {@code escrowmq-outbox} decides which end went back.
 */
@NullMarked
package io.escrowmq.broker.outbox;

import org.jspecify.annotations.NullMarked;
