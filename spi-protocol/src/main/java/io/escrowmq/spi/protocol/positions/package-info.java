/**
 * Positions that name the history of their store, so that consumers skip no message after a
 * restore. Start with {@link io.escrowmq.spi.protocol.positions.PositionServices}.
 */
@NullMarked
package io.escrowmq.spi.protocol.positions;

import org.jspecify.annotations.NullMarked;
