/**
 * Releases delayed messages and retries at their delivery time. Start at {@code DelayedDelivery},
 * which runs the {@code DelayWindow} that reads holds and the {@code DelayReleaser} that writes.
 */
@NullMarked
package io.escrowmq.broker.delays;

import org.jspecify.annotations.NullMarked;
