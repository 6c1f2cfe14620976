/**
 * The default storage engine: one sequential log on disk, and views of the log in an embedded
 * database.
 *
 * <p>Start at {@code CommitLogStorage}, which wires the components. The caller encodes a write into
 * the ring of the {@code log} package. On the engine thread, {@link BatchSequencer} assigns the
 * write's outcomes, offsets and log position, and the single thread of {@code LogWriter} writes and
 * syncs it. The write is then applied to the {@code views}, which serve all reads. {@link
 * LogRecovery} replays the end of the log through the same code. {@code ReplicaEngine} is the same
 * engine for a member of a replicated store, used by the package {@code replica}. The format is
 * described in {@code docs/internals/formats/commitlog.md}.
 */
@NullMarked
package io.escrowmq.storage.commitlog;

import org.jspecify.annotations.NullMarked;
