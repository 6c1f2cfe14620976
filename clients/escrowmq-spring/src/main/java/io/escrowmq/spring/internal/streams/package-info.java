/** Runs the application's {@code Topology} beans. Start at {@code TopologyRunner}. */
@NullMarked
package io.escrowmq.spring.internal.streams;

import org.jspecify.annotations.NullMarked;
