/**
 * The default mode, {@code outbox}. {@code OutboxPath} writes the rows, and {@code OutboxRelays}
 * sends them. Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.outbox;

import org.jspecify.annotations.NullMarked;
