/**
 * The record of an engine's slow operations, from which the broker determines why a send was slow.
 * Start with {@link io.escrowmq.spi.storage.stalls.StallLog}.
 */
@NullMarked
package io.escrowmq.spi.storage.stalls;

import org.jspecify.annotations.NullMarked;
