/**
 * The single thread that modifies the store, from the jobs of a {@code JobQueue} to their commit.
 * Start at {@code GroupCommitWriter}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.writing;

import org.jspecify.annotations.NullMarked;
