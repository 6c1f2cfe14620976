/**
 * Stores the Raft entries that a member has received. {@link EntryLog} keeps them in a few
 * preallocated, reused files, so that an append is one write and one data-only sync. {@link
 * FileHeader} and {@link EntryRecordHeader} define the format.
 */
@NullMarked
package io.escrowmq.storage.raft.entries;

import org.jspecify.annotations.NullMarked;
