package io.escrowmq.broker.history;

/**
 * The values of a series in one interval.
 *
 * @param startMs the start in milliseconds since the epoch, a multiple of the length
 * @param lengthMs 1, 5, 15 or 60 minutes
 * @param observedMs the total length of the samples, to which the counts refer
 */
public record SeriesInterval(long startMs, long lengthMs, long observedMs, SeriesValues values) {}
