package io.escrowmq.streams;

import java.time.Instant;

/**
 * A stretch of event time, for one key. It has its start and not its end; a trailing window has its
 * end and not its start, and a session has both: they are its first and its last event.
 */
public record Window<K>(K key, Instant start, Instant end) {}
