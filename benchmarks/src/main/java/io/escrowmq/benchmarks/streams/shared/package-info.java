/**
 * The code shared by both sides of {@code ./mq bench streams}: the events, their JSON format and
 * the interface that a side implements. The module in {@code benchmarks/kafka} also compiles this
 * package, so it may use only the JDK and Jackson. Start at {@link
 * io.escrowmq.benchmarks.streams.shared.Contender}.
 */
@NullMarked
package io.escrowmq.benchmarks.streams.shared;

import org.jspecify.annotations.NullMarked;
