/**
 * What a request passes before a controller sees it: limits on its size and time, the check of its
 * host and page, the log-in, and the role that its route needs. Start at {@link
 * io.escrowmq.server.rest.guard.RestGuard}.
 */
@NullMarked
package io.escrowmq.server.rest.guard;

import org.jspecify.annotations.NullMarked;
