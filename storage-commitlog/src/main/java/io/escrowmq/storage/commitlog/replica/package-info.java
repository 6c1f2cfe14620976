/**
 * A commitlog that is replicated across several members. The leader decides the frames, a majority
 * commits them, and every member then writes them to its own log.
 *
 * <p>Start at {@code ReplicaStore}. The consensus protocol is hidden behind {@link LogConsensus}:
 * this package depends on no network and no consensus library. The unit of replication is a {@link
 * LogChunk}.
 *
 * <p>The leader's {@code ReplicatingOutput} passes each chunk to {@code LogConsensus.agree}. The
 * consensus library applies every entry to every member's {@code ReplicaStore}, in order, on one
 * thread. {@code BatchCommitter} then updates the leader's views, and {@code FrameReplayer} those
 * of a follower. The leader has at most two chunks in flight, and drops the uncommitted ones if it
 * loses the leadership. Only the leader applies retention: it writes a record of the expired
 * messages, and each member deletes its own files.
 *
 * <p>A broker opens {@code ReplicaStore.storage(epoch)}, which belongs to one leadership term. That
 * storage answers reads, and batches that changed nothing, only while no other member can have been
 * the leader. After the term it rejects everything, even if the same member leads again, so the
 * next broker need not wait for the previous one to stop.
 */
@NullMarked
package io.escrowmq.storage.commitlog.replica;

import org.jspecify.annotations.NullMarked;
