/**
 * Kafka's side of {@code ./mq bench streams}. Start at {@link
 * io.escrowmq.benchmarks.kafka.KafkaSettings}, which has all that differs from Kafka's defaults.
 */
@NullMarked
package io.escrowmq.benchmarks.kafka;

import org.jspecify.annotations.NullMarked;
