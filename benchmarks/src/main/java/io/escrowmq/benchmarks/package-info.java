/**
 * Benchmarks that print their results next to a baseline from the same run.
 *
 * <p>Start at {@link io.escrowmq.benchmarks.Bench}. Recorded results are in {@code
 * benchmarks/README.md}.
 */
@NullMarked
package io.escrowmq.benchmarks;

import org.jspecify.annotations.NullMarked;
