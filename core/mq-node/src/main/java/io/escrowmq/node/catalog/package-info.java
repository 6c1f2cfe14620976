/**
 * A server's view of the cluster's catalog, which the server needs with or without a shard. Start
 * at {@link io.escrowmq.node.catalog.ServerCatalog}.
 */
@NullMarked
package io.escrowmq.node.catalog;

import org.jspecify.annotations.NullMarked;
