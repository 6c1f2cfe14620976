/** Tests of the negotiation of the cluster's log format. */
@NullMarked
package io.escrowmq.storage.raft.format;

import org.jspecify.annotations.NullMarked;
