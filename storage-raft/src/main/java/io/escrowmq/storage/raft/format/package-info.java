/**
 * Decides which format of the log the leaders write while members run different versions. Start at
 * {@link ClusterFormat}; members exchange a {@link FormatReport} in each heartbeat. {@link
 * LogChunkCodec} encodes the chunks of the log.
 */
@NullMarked
package io.escrowmq.storage.raft.format;

import org.jspecify.annotations.NullMarked;
