/**
 * Runs real cluster servers on a shared store, under concurrent clients and faults. Start with
 * {@code ClusterRun}.
 */
package io.escrowmq.simulation.cluster;
