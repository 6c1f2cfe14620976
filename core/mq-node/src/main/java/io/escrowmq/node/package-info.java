/**
 * One EscrowMQ node in plain Java: an engine and protocols discovered through {@link
 * io.escrowmq.node.plugin.ProviderRegistry}, the broker between them, and their life cycle.
 *
 * <p>Start at {@link io.escrowmq.node.EscrowNode}. A test or an application embeds a node with
 * {@code EscrowNode.start(NodeSettings.defaults(directory))}; the server adds configuration, health
 * and metrics to the same class. A {@link io.escrowmq.node.NodeStartException} gives the reason and
 * the remedy for a failed start.
 *
 * <p>{@link io.escrowmq.node.ClusterServer} starts one of several servers on a shared store
 * instead. {@link io.escrowmq.node.ShardLeaseManager} manages that server's leases, and each owned
 * shard is an {@code EscrowNode}.
 *
 * <p>{@code LeaseRound} has the rules for leases, and runs on one thread for each {@code
 * FailureDomain}; {@code ClusterViewTracker} combines the results. A new table or format of stored
 * data is a feature in {@code StoreFeatures} (ADR 29), and a {@code StoredFeature} in {@code
 * compatibility-tests}.
 */
@NullMarked
package io.escrowmq.node;

import org.jspecify.annotations.NullMarked;
