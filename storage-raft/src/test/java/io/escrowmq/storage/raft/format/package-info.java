/** Tests of the log of entries. */
@NullMarked
package io.escrowmq.storage.raft.format;

import org.jspecify.annotations.NullMarked;
