/**
 * The parts of a group commit that need no database: the queue of batches, their evaluation in
 * memory, receipts, deadlines, and the caches that a writer keeps for readers. Start with {@code
 * GroupBatchEvaluator}.
 */
@NullMarked
package io.escrowmq.database.store.writing;

import org.jspecify.annotations.NullMarked;
