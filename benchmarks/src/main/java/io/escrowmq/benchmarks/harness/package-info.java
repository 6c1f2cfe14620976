/**
 * Code shared by all benchmarks: options, servers, clients and measurement in alternating rounds.
 * Start at {@link io.escrowmq.benchmarks.harness.BenchmarkSetup}.
 */
@NullMarked
package io.escrowmq.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
