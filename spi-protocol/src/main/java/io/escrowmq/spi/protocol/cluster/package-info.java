/**
 * The shards of a cluster, for a protocol whose clients cannot choose a broker. Start at {@link
 * io.escrowmq.spi.protocol.cluster.ShardDirectory}. {@code TopicLayout} maps a key to its shard and
 * queue, and must agree with {@code KeyLayout} in the light client.
 */
@NullMarked
package io.escrowmq.spi.protocol.cluster;

import org.jspecify.annotations.NullMarked;
