/**
 * Links, which copy topics between sites. {@link io.escrowmq.spi.protocol.LinkServices} serves the
 * requests of other sites, and {@link io.escrowmq.spi.protocol.links.LinkAdmin} serves operators.
 */
@NullMarked
package io.escrowmq.spi.protocol.links;

import org.jspecify.annotations.NullMarked;
