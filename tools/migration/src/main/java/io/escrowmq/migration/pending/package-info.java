/**
 * Finds the delayed messages, retries and undecided transactions in a RocketMQ broker, by reading
 * its system topics. Start with {@link io.escrowmq.migration.pending.PendingScanner}.
 *
 * <p>Each kind of waiting message has a scanner that {@code PendingScanner} calls. Its result must
 * depend only on the {@code BrokerCut}, because a resumed run counts on the same list.
 */
@NullMarked
package io.escrowmq.migration.pending;

import org.jspecify.annotations.NullMarked;
