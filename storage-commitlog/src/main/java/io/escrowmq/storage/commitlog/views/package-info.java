/**
 * The state derived from the log: queues, holds, tables and the key index, stored in one embedded
 * RocksDB that only {@code ViewStore} owns.
 *
 * <p>Start at {@link LogViews}, which applies each {@link ViewEffect} of the decided frames and
 * writes checkpoints. All state here can be rebuilt from the log. The database is flushed only at a
 * checkpoint, so its files always match the log up to exactly one position.
 */
@NullMarked
package io.escrowmq.storage.commitlog.views;

import org.jspecify.annotations.NullMarked;
