/** The routes for stream applications. Start at {@code StreamController}. */
@NullMarked
package io.escrowmq.server.rest.streams;

import org.jspecify.annotations.NullMarked;
