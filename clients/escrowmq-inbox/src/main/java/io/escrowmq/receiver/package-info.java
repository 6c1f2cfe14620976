/**
 * Receives the light client's messages into a database, with an inbox and checkpoints; start at
 * {@link io.escrowmq.receiver.InboxReceiver}. Only this package and its package {@code internal}
 * need {@code escrowmq-light}.
 */
@NullMarked
package io.escrowmq.receiver;

import org.jspecify.annotations.NullMarked;
