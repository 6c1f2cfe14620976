/** The role of a standby's data directory, and the record of a promotion in its stores. */
@NullMarked
package io.escrowmq.storage.raft.standby;

import org.jspecify.annotations.NullMarked;
