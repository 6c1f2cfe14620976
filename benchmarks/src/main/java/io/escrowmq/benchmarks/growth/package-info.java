/**
 * Benchmarks of how costs grow with the number of topics, groups and messages. Start at {@link
 * io.escrowmq.benchmarks.growth.GrowthBenchmark}.
 */
@NullMarked
package io.escrowmq.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
