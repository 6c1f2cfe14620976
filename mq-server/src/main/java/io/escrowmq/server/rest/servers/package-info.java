/**
 * The routes for servers rather than messages: their state, live figures, the API's description,
 * the members of a cluster, and backups. Start at {@link
 * io.escrowmq.server.rest.servers.ClusterController}.
 */
@NullMarked
package io.escrowmq.server.rest.servers;

import org.jspecify.annotations.NullMarked;
