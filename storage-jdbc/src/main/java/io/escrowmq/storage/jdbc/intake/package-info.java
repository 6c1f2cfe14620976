/**
 * Converts an intake, the table behind {@code escrowmq_send} in version 1, into an outbox. Start at
 * {@code IntakeConverter}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.intake;

import org.jspecify.annotations.NullMarked;
