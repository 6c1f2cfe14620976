/**
 * The routes for consumer groups, their offsets, and connected clients. Start at {@code
 * GroupController}.
 */
@NullMarked
package io.escrowmq.server.rest.groups;

import org.jspecify.annotations.NullMarked;
