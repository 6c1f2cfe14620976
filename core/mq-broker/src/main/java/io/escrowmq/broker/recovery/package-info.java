/**
 * Records that a store went back in time or was copied, what was repaired, and which messages need
 * a person ({@code docs/internals/formats/recovery-events.md}). Each shard writes reports to its
 * {@link io.escrowmq.broker.recovery.RecoveryLog}, and {@link
 * io.escrowmq.broker.recovery.RecoveryEvents} combines the reports of all shards. Each new kind of
 * loss or repair needs such a report, from which findings, metrics and exports follow.
 */
@NullMarked
package io.escrowmq.broker.recovery;

import org.jspecify.annotations.NullMarked;
