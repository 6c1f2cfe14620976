/**
 * {@code ./mq bench keys}: consumers that process each ordering key in order. Start at {@link
 * io.escrowmq.benchmarks.keys.KeyOrderBenchmark}.
 */
@NullMarked
package io.escrowmq.benchmarks.keys;

import org.jspecify.annotations.NullMarked;
