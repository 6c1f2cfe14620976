/**
 * Determines whether a local transaction in a business database was committed, by inserting a
 * rollback row into that database's journal table unless a commit row exists.
 *
 * <p>Start at {@link io.escrowmq.storage.jdbc.journal.JournalCheck}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.journal;

import org.jspecify.annotations.NullMarked;
