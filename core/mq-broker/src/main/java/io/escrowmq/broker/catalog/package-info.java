/**
 * The cluster's one catalog of topics, groups, users, permissions, quotas and check-back rules.
 * Shard 0 owns the catalog; every shard applies it to its own tables, and reports the rows that it
 * has changed by itself. Start at {@link io.escrowmq.broker.catalog.ClusterCatalog}.
 *
 * <p>A new kind of shared configuration needs a {@code CatalogKind}, and a {@code CatalogTable}
 * beside the service that keeps its rows, registered in {@code BrokerComponents}. {@code
 * ClusterCatalog.change} changes all shards; the service changes one.
 */
@NullMarked
package io.escrowmq.broker.catalog;

import org.jspecify.annotations.NullMarked;
