/**
 * Keeps each key's order when a topic is resized. {@code TopicLayouts} switches a shard to a new
 * layout and records its queues' ends, {@code LayoutFence} refuses keyed sends of other layouts,
 * and {@code ResizeGate} holds ordered groups at the ends. {@code KeyHandover} passes idempotency
 * keys on to the new shards. Start at {@code LayoutRow}.
 */
@NullMarked
package io.escrowmq.broker.layouts;

import org.jspecify.annotations.NullMarked;
