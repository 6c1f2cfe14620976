/**
 * Device sessions: their subscriptions, queue offsets and unacknowledged messages. A session has no
 * queue of its own, only offsets into the queues of the topics. One thread, the {@link
 * SessionEventLoop}, owns all session state; messages that devices publish bypass that thread and
 * go directly to the store. Start at {@code DeviceTopics}.
 */
@NullMarked
package io.escrowmq.device.topics;

import org.jspecify.annotations.NullMarked;
