/**
 * The routes for servers rather than messages: their state, the members of a cluster, and backups.
 * Start at {@link io.escrowmq.server.rest.servers.ClusterController}.
 */
@NullMarked
package io.escrowmq.server.rest.servers;

import org.jspecify.annotations.NullMarked;
