/**
 * Exactly-once aggregations, windows and joins over messages. Define them in a {@link
 * io.escrowmq.streams.Topology}, run the topology with {@link io.escrowmq.streams.Streams}, and
 * test it with {@link io.escrowmq.streams.TestStreams}. The server stores the state. The manual is
 * {@code docs/guide/streams.md}.
 */
@NullMarked
package io.escrowmq.streams;

import org.jspecify.annotations.NullMarked;
