/**
 * A listener's rate, and its pause while a dependency is down; see {@code
 * docs/internals/formats/key-order.md}. Start at {@link
 * io.escrowmq.light.internal.permits.CallGate}. Only for EscrowMQ's own libraries of the same
 * version.
 */
@NullMarked
package io.escrowmq.light.internal.permits;

import org.jspecify.annotations.NullMarked;
