package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;

/**
 * One row of a comparison. Kafka's two sides share a broker.
 *
 * @param synced whether the server syncs before it acknowledges
 * @param steadyAfterBytes the number of bytes after which the server recycles its segments, or 0 if
 *     measurements need not wait for that
 */
record Side(String name, MeasuredBroker broker, boolean synced, long steadyAfterBytes) {}
