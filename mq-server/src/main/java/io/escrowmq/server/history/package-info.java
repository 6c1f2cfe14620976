/**
 * Samples the metrics and findings of this server's brokers for their stored history. Start with
 * {@link io.escrowmq.server.history.HistoryRecorder}.
 *
 * <p>For a new figure, {@code SeriesSampler} measures it, {@code SeriesValues} merges it, {@code
 * SeriesRows} stores it, and {@code HistoryPoint} returns it.
 */
@NullMarked
package io.escrowmq.server.history;

import org.jspecify.annotations.NullMarked;
