/**
 * The calls that the routes make to one broker, in a form that can also travel between servers.
 * Start at {@link io.escrowmq.protocol.http.shard.ShardOperations}.
 */
@NullMarked
package io.escrowmq.protocol.http.shard;

import org.jspecify.annotations.NullMarked;
