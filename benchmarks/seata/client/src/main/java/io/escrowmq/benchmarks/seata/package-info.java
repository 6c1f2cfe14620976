/**
 * The peer of {@code ./mq bench saga}, in a process of its own: Seata needs older libraries than
 * ours.
 */
@NullMarked
package io.escrowmq.benchmarks.seata;

import org.jspecify.annotations.NullMarked;
