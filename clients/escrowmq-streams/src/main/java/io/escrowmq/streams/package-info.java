/**
 * Counts, windows and joins of messages, exactly once. Describe them in a {@link
 * io.escrowmq.streams.Topology}, run that with {@link io.escrowmq.streams.Streams}, and test it
 * with {@link io.escrowmq.streams.TestStreams}. The server keeps the state; {@code docs/streams.md}
 * is the manual.
 */
@NullMarked
package io.escrowmq.streams;

import org.jspecify.annotations.NullMarked;
