package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;

/**
 * One of the server configurations that are compared, which is one row of a result table. Kafka
 * with syncs and Kafka without syncs are two configurations that share one broker process.
 *
 * @param synced whether the server syncs before it acknowledges
 * @param steadyAfterBytes the number of bytes to send before measuring, so that the server's log is
 *     full and reuses its segment files; 0 if measurements need no such preparation
 */
record ComparedServer(String name, MeasuredBroker broker, boolean synced, long steadyAfterBytes) {}
