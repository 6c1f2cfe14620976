/**
 * A throw-away Apache Ignite 3 cluster for tests, demos and benchmarks. Start at {@link
 * io.escrowmq.dev.ignite.DevIgnite}.
 */
@NullMarked
package io.escrowmq.dev.ignite;

import org.jspecify.annotations.NullMarked;
