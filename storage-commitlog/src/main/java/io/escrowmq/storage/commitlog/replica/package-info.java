/**
 * A commitlog that is replicated across several members. The leader decides the frames, a majority
 * commits them, and every member then writes them to its own log.
 *
 * <p>Start at {@code ReplicaStore}. The consensus protocol is hidden behind {@link LogConsensus}:
 * this package depends on no network and no consensus library. The unit of replication is a {@link
 * LogChunk}.
 */
@NullMarked
package io.escrowmq.storage.commitlog.replica;

import org.jspecify.annotations.NullMarked;
