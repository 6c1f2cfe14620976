/**
 * The Kafka side of {@code ./mq bench streams}. Start at {@link
 * io.escrowmq.benchmarks.kafka.KafkaSettings}, which lists all settings that differ from Kafka's
 * defaults.
 */
@NullMarked
package io.escrowmq.benchmarks.kafka;

import org.jspecify.annotations.NullMarked;
