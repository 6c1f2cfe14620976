/**
 * Exports metrics to monitoring systems: the node's statistics, and per-group metrics where a sum
 * or a maximum would let one group hide the others. Start at {@link
 * io.escrowmq.server.metrics.NodeMetrics}.
 */
@NullMarked
package io.escrowmq.server.metrics;

import org.jspecify.annotations.NullMarked;
