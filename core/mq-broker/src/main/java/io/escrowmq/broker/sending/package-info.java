/**
 * The send path. An incoming message becomes visible immediately, at its delivery time, after a
 * transaction decision, or as a retry after a failed attempt. Start at {@link SendService}.
 */
@NullMarked
package io.escrowmq.broker.sending;

import org.jspecify.annotations.NullMarked;
