/**
 * The checks that a request passes before it reaches a controller: size and time limits, the check
 * of its host and origin, authentication, and the role that its route requires. Start at {@link
 * io.escrowmq.server.rest.guard.AuthenticationFilter}.
 */
@NullMarked
package io.escrowmq.server.rest.guard;

import org.jspecify.annotations.NullMarked;
