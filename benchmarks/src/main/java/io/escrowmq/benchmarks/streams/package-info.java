/**
 * {@code ./mq bench streams}: compares the streams library with Kafka Streams, whose side is in
 * {@code benchmarks/kafka}. Start at {@link io.escrowmq.benchmarks.streams.StreamsBenchmark}.
 */
@NullMarked
package io.escrowmq.benchmarks.streams;

import org.jspecify.annotations.NullMarked;
