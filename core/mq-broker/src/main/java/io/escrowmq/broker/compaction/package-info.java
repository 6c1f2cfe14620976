/**
 * Compacts queues: keeps the newest message of each key in blocks, and removes expired tombstones
 * (ADR 19). Start with {@link io.escrowmq.broker.compaction.QueueCompactor}.
 */
@NullMarked
package io.escrowmq.broker.compaction;

import org.jspecify.annotations.NullMarked;
