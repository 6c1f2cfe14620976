/**
 * The identity and the history of a shard, by which the broker recognizes positions from before a
 * restore. Start with {@link io.escrowmq.broker.incarnations.ShardHistory}.
 */
@NullMarked
package io.escrowmq.broker.incarnations;

import org.jspecify.annotations.NullMarked;
