/**
 * The Kafka side of {@code ./mq bench streams} and {@code ./mq bench speed}. Start at {@link
 * io.escrowmq.benchmarks.kafka.KafkaSettings} and {@link
 * io.escrowmq.benchmarks.kafka.KafkaSpeedSettings}, which list all settings that differ from
 * Kafka's defaults.
 */
@NullMarked
package io.escrowmq.benchmarks.kafka;

import org.jspecify.annotations.NullMarked;
