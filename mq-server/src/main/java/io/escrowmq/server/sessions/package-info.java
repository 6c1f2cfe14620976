/**
 * Login sessions, which a browser uses instead of sending a secret with every request. Start at
 * {@link io.escrowmq.server.sessions.LoginSessionStore}.
 */
@NullMarked
package io.escrowmq.server.sessions;

import org.jspecify.annotations.NullMarked;
