/**
 * The formats of a member's data. {@link ClusterFormat} guards the directory against other
 * releases, and {@link LogChunkCodec} encodes the chunks of the log.
 */
@NullMarked
package io.escrowmq.storage.raft.format;

import org.jspecify.annotations.NullMarked;
