/**
 * Four topologies. Begin with {@link PageCounts}, a plain program; {@link FraudAlert} is a Spring
 * Boot application, to which {@link Shoppers} send and whose alerts {@link AlertPage} shows.
 */
@NullMarked
package io.escrowmq.samples.streams;

import org.jspecify.annotations.NullMarked;
