/**
 * Support for standbys, which replicate the store without a vote: the file that marks a standby's
 * data directory, and the write that records in each store that the standby was promoted to a
 * member of a new cluster.
 */
@NullMarked
package io.escrowmq.storage.raft.standby;

import org.jspecify.annotations.NullMarked;
