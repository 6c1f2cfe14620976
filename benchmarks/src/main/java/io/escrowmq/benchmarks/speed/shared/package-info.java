/**
 * The interfaces that each product implements for {@code ./mq bench speed}. The module in {@code
 * benchmarks/kafka} also compiles this package, so the package may use only the JDK. Start at
 * {@link io.escrowmq.benchmarks.speed.shared.MeasuredBroker}.
 */
@NullMarked
package io.escrowmq.benchmarks.speed.shared;

import org.jspecify.annotations.NullMarked;
