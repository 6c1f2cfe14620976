/**
 * Storage engines without a server, each beside the bare disk or database. Start at {@link
 * io.escrowmq.benchmarks.engines.CommitLogBenchmark}.
 */
@NullMarked
package io.escrowmq.benchmarks.engines;

import org.jspecify.annotations.NullMarked;
