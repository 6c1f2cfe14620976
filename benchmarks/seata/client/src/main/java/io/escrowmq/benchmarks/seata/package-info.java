/**
 * The Seata side of {@code ./mq bench saga}. It runs in its own process because Seata needs older
 * libraries than EscrowMQ.
 */
@NullMarked
package io.escrowmq.benchmarks.seata;

import org.jspecify.annotations.NullMarked;
