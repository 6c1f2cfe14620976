/**
 * The servers of a cluster: their list, the state that each one reports, and the calls between
 * them. This package depends on no shard. Start at {@code MemberList} and {@code MemberTransport}.
 */
@NullMarked
package io.escrowmq.storage.raft.members;

import org.jspecify.annotations.NullMarked;
