/**
 * Forwards a request to the servers of its brokers, as the route's annotations specify. This
 * package depends on no controller. Start at {@code ClusterForwardingFilter}.
 */
@NullMarked
package io.escrowmq.server.rest.forwarding;

import org.jspecify.annotations.NullMarked;
