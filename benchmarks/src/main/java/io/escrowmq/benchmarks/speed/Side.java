package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;

/**
 * One of the server configurations that are compared, which is one row of a result table. Kafka
 * with syncs and Kafka without syncs are two sides that share a broker.
 *
 * @param synced whether the server syncs before it acknowledges
 * @param steadyAfterBytes the number of bytes after which the server recycles its segments, or 0 if
 *     measurements need not wait for that
 */
record Side(String name, MeasuredBroker broker, boolean synced, long steadyAfterBytes) {}
