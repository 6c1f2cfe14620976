/**
 * Determines whether a local transaction in a business database was committed, by means of a
 * tombstone in its journal table.
 *
 * <p>Start at {@link io.escrowmq.storage.jdbc.journal.JournalCheck}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.journal;

import org.jspecify.annotations.NullMarked;
