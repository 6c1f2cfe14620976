/**
 * What the retention does to messages that were not read: it learns here who has read what, and
 * here it is written down what went unread. Start at {@link
 * io.escrowmq.broker.retention.UnreadMessages}.
 */
@NullMarked
package io.escrowmq.broker.retention;

import org.jspecify.annotations.NullMarked;
