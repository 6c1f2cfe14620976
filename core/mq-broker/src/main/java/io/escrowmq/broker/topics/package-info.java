/**
 * Topics and consumer groups, stored as table rows and cached in memory. Start at {@link
 * TopicManager} and {@link GroupTable}.
 *
 * <p>{@code QueueSelector} and {@code ReadableQueues} have the rules for a message's queue. {@code
 * TopicChangePlanner} guards the changes of a topic, while {@code QueueFence} keeps racing sends
 * out of the affected queues.
 */
@NullMarked
package io.escrowmq.broker.topics;

import org.jspecify.annotations.NullMarked;
