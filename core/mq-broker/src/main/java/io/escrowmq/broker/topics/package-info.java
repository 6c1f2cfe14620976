/**
 * Topics and consumer groups, stored as table rows and cached in memory. Start at {@link
 * TopicManager} and {@link GroupTable}.
 */
@NullMarked
package io.escrowmq.broker.topics;

import org.jspecify.annotations.NullMarked;
