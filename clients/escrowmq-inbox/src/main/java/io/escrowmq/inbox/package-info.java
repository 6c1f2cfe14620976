/**
 * For consumers with a database: the effects of a message and the record that it was processed are
 * written in one local transaction, so a message that is delivered twice takes effect once. Start
 * at {@link io.escrowmq.inbox.Inbox}.
 */
@NullMarked
package io.escrowmq.inbox;

import org.jspecify.annotations.NullMarked;
