/**
 * Finds the shard of a transaction, for the HTTP port and the REST API of a cluster. Start at
 * {@link io.escrowmq.http.api.routing.TransactionRouter}.
 */
@NullMarked
package io.escrowmq.http.api.routing;

import org.jspecify.annotations.NullMarked;
