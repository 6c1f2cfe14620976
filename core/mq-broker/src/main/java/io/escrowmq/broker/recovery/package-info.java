/**
 * Records that a store went back in time or was copied, what was repaired, and which messages need
 * a person ({@code docs/internals/formats/recovery-events.md}). Each shard writes reports to its
 * {@link io.escrowmq.broker.recovery.RecoveryLog}, and {@link
 * io.escrowmq.broker.recovery.RecoveryEvents} combines the reports of all shards.
 */
@NullMarked
package io.escrowmq.broker.recovery;

import org.jspecify.annotations.NullMarked;
