/**
 * {@code ./mq bench speed}: the rate, cost and tail latency of sending and reading, compared with
 * Kafka, RocketMQ and other configurations of EscrowMQ in the same run. Start at {@link
 * io.escrowmq.benchmarks.speed.SpeedBenchmark}; {@link
 * io.escrowmq.benchmarks.speed.MeasurementRunner} performs every measurement.
 */
@NullMarked
package io.escrowmq.benchmarks.speed;

import org.jspecify.annotations.NullMarked;
