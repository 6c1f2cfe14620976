/**
 * Exports metrics to monitoring systems: the node's statistics, and per-group metrics where a
 * server-wide sum or maximum would hide individual groups. Start at {@link
 * io.escrowmq.server.metrics.NodeMetrics}.
 */
@NullMarked
package io.escrowmq.server.metrics;

import org.jspecify.annotations.NullMarked;
