/**
 * Passes messages to other shards through the store, exactly once and in order. Start with {@link
 * io.escrowmq.broker.forwarding.ShardForwarder}; the rows are in {@code
 * docs/internals/formats/forwarding.md}. Call {@code ShardForwarder.write} in the batch that
 * consumes the message's origin.
 */
@NullMarked
package io.escrowmq.broker.forwarding;

import org.jspecify.annotations.NullMarked;
