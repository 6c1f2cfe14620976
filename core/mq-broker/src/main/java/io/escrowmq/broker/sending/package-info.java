/**
 * What becomes of a message that comes in: visible at once, at its time, after a decision, or again
 * after a failed attempt. Start at {@code Sending}.
 */
@NullMarked
package io.escrowmq.broker.sending;

import org.jspecify.annotations.NullMarked;
