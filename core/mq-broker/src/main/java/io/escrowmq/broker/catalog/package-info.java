/**
 * The cluster's one catalog of topics, groups, users, permissions, quotas and check-back rules.
 * Shard 0 owns the catalog; every shard applies it to its own tables, and reports the rows that it
 * has changed by itself. Start at {@link io.escrowmq.broker.catalog.ClusterCatalog}.
 */
@NullMarked
package io.escrowmq.broker.catalog;

import org.jspecify.annotations.NullMarked;
