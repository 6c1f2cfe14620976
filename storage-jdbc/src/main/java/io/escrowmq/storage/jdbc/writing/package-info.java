/**
 * The single thread that modifies the store, from {@code JobQueue} to the commit, and the caches
 * that it maintains for readers. Start at {@code GroupCommitWriter}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.writing;

import org.jspecify.annotations.NullMarked;
