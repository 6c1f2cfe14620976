/**
 * Runs the relay of {@code escrowmq-outbox} for the tables in the settings {@code escrowmq.outbox}.
 * Start with {@link io.escrowmq.server.outbox.RelaySupervisor}.
 */
@NullMarked
package io.escrowmq.server.outbox;

import org.jspecify.annotations.NullMarked;
