/**
 * What both sides of {@code ./mq bench streams} have in common: events, their JSON, and what is
 * asked of a side. The module in {@code benchmarks/kafka} compiles this package too, so it may use
 * only the JDK and Jackson. Start at {@link io.escrowmq.benchmarks.streams.shared.Contender}.
 */
@NullMarked
package io.escrowmq.benchmarks.streams.shared;

import org.jspecify.annotations.NullMarked;
