/**
 * The broker's side of the outbox mode: fencing of relays, atomic batches, reports and wake-ups
 * ({@code docs/internals/formats/outbox.md}). Start at {@link
 * io.escrowmq.broker.outbox.OutboxService}.
 */
@NullMarked
package io.escrowmq.broker.outbox;

import org.jspecify.annotations.NullMarked;
