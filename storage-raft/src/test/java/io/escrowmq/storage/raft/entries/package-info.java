/** Tests of the log of entries. */
@NullMarked
package io.escrowmq.storage.raft.entries;

import org.jspecify.annotations.NullMarked;
