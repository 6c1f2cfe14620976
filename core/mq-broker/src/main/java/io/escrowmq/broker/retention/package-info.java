/**
 * Retention by topic, and of unread messages: enforces and previews the limits of topics, reports
 * to the retention task how far consumers have read, and records the messages that were deleted
 * unread. Start at {@link io.escrowmq.broker.retention.UnreadMessageTracker}.
 *
 * <p>{@code TopicCleaner} has the rules for keeping a topic's messages, and {@code GroupRetention}
 * those for the messages that a reader needs. {@code BacklogQuotas} bounds these. {@code
 * ReplayRetention} keeps finished messages for the restore of a consumer's database.
 */
@NullMarked
package io.escrowmq.broker.retention;

import org.jspecify.annotations.NullMarked;
