/**
 * The broker's side of stream applications: assigns their tasks, stores their state, and writes
 * state, results and positions in one batch. Start at {@link
 * io.escrowmq.broker.streams.StreamEngine}; the rules are in the module {@code stream-coordinator}.
 */
@NullMarked
package io.escrowmq.broker.streams;

import org.jspecify.annotations.NullMarked;
