/**
 * The send path. An incoming message becomes visible immediately, at its delivery time, after a
 * transaction decision, or as a retry after a failed attempt. Start at {@link SendService}.
 *
 * <p>{@code MessageAdmission} checks every new message, and {@code SendOrigin} has the differences
 * between senders. A rule about the topic or the properties goes into {@code checkMessage}, which
 * the entries of record batches also pass. A rule about the body, or one that changes a message,
 * goes into {@code admit}; keep such messages out of record batches. Each rule has a row in {@code
 * MessageAdmissionTest}.
 */
@NullMarked
package io.escrowmq.broker.sending;

import org.jspecify.annotations.NullMarked;
