/**
 * The requests with which an outbox relay stores an application's rows exactly once; see {@code
 * docs/internals/formats/outbox.md}. Start at {@link
 * io.escrowmq.light.internal.outbox.OutboxBrokers}. Only for EscrowMQ's own libraries of the same
 * version.
 */
@NullMarked
package io.escrowmq.light.internal.outbox;

import org.jspecify.annotations.NullMarked;
