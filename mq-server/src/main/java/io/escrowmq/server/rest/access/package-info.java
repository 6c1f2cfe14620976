/**
 * The routes with which administrators manage users and their permissions. Start at {@code
 * UserController}.
 */
@NullMarked
package io.escrowmq.server.rest.access;

import org.jspecify.annotations.NullMarked;
