/**
 * The routes with which administrators manage users and their permissions, and read the audit log.
 * Start at {@code UserController}.
 */
@NullMarked
package io.escrowmq.server.rest.access;

import org.jspecify.annotations.NullMarked;
