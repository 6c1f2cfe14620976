/**
 * The position of each group in its queues. Start at {@link
 * io.escrowmq.broker.offsets.GroupCursor}, which holds one position. {@link
 * io.escrowmq.broker.offsets.CommitRules} decides on commits, and {@link
 * io.escrowmq.broker.offsets.GroupCursors} loads, flushes and deletes the positions of a shard.
 *
 * <p>Each rule of {@code CommitRules} has a row in {@code CommitTableTest}. Every way to read a
 * queue for a group must call {@code GroupCursor.onRead}, or {@code MessageTracer} reports the
 * messages as passed.
 */
@NullMarked
package io.escrowmq.broker.offsets;

import org.jspecify.annotations.NullMarked;
