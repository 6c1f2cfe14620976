package io.escrowmq.streams;

import java.time.Instant;

/**
 * An interval of event time for one key. A window includes its start and excludes its end, with two
 * exceptions. A trailing window includes its end and excludes its start. A session includes both,
 * which are the times of its first and last event.
 */
public record Window<K>(K key, Instant start, Instant end) {}
