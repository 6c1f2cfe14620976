/**
 * The interface through which {@code ./mq bench keys} uses a broker. The module in {@code
 * benchmarks/kafka} also compiles this package, so the package may use only the JDK.
 */
@NullMarked
package io.escrowmq.benchmarks.keys.shared;

import org.jspecify.annotations.NullMarked;
