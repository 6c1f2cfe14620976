/**
 * Decides which format of the log the leaders write while members run different versions. Start at
 * {@link ClusterFormat}; members exchange a {@link FormatReport} in each heartbeat.
 */
@NullMarked
package io.escrowmq.storage.raft.format;

import org.jspecify.annotations.NullMarked;
