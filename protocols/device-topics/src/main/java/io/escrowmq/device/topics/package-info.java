/**
 * Sessions of devices: who wants which paths, where each is in the queues, and what it has not
 * acknowledged. A session has no queue of its own, only offsets into those of the topics. One
 * thread, the {@code Hub}, owns all of it; a device's own messages go past that thread, straight
 * into the store. Start at {@code DeviceTopics}.
 */
@NullMarked
package io.escrowmq.device.topics;

import org.jspecify.annotations.NullMarked;
