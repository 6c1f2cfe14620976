/**
 * The broker's side of stream applications: it shares out their tasks, keeps their state, and
 * writes state, results and positions in one batch. Start with {@link
 * io.escrowmq.broker.streams.StreamEngine}; the rules are in the module {@code stream-coordinator}.
 */
@NullMarked
package io.escrowmq.broker.streams;

import org.jspecify.annotations.NullMarked;
