/**
 * Benchmarks of the storage engines without a server, each compared with the raw disk or database.
 * Start at {@link io.escrowmq.benchmarks.engines.CommitLogBenchmark}.
 */
@NullMarked
package io.escrowmq.benchmarks.engines;

import org.jspecify.annotations.NullMarked;
