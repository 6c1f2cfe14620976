/**
 * The identity and the history of a shard, by which the broker recognizes positions from before a
 * restore. Start with {@link io.escrowmq.broker.incarnations.ShardHistory}.
 *
 * <p>A position that a client keeps must include its incarnation, which {@code ShardHistory}
 * checks. {@code RewindGuard} has the rules for consumers. {@code StoreIds} knows whether the store
 * is disposable.
 */
@NullMarked
package io.escrowmq.broker.incarnations;

import org.jspecify.annotations.NullMarked;
