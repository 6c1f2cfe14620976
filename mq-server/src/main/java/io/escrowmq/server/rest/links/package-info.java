/** The REST routes for links between sites. Start with {@code LinkController}. */
@NullMarked
package io.escrowmq.server.rest.links;

import org.jspecify.annotations.NullMarked;
