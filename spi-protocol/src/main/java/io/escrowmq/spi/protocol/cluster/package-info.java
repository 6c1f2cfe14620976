/**
 * The shards of a cluster, for a protocol whose clients cannot choose a broker. Start at {@link
 * io.escrowmq.spi.protocol.cluster.ShardDirectory}.
 */
@NullMarked
package io.escrowmq.spi.protocol.cluster;

import org.jspecify.annotations.NullMarked;
