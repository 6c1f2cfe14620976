/** The Flink application of {@code ./mq bench sql}. */
@NullMarked
package io.escrowmq.benchmarks.flink;

import org.jspecify.annotations.NullMarked;
