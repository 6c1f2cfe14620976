package io.escrowmq.broker.topics;

import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.Map;

/** Defines the messages that the preview of a topic's change or deletion counts as unread. */
public final class UnreadOffsets {

  private UnreadOffsets() {}

  /**
   * Returns the first offset that some group or device has not read; 0 if the topic has no group.
   *
   * @param groups each group's offsets; a group without an offset has read nothing in the queue
   * @param devices the lowest offsets of device sessions, in the queues that sessions read
   */
  public static long first(
      QueueId queue, Collection<Map<QueueId, Long>> groups, Map<QueueId, Long> devices) {
    return Math.min(
        groups.stream().mapToLong(it -> it.getOrDefault(queue, 0L)).min().orElse(0),
        devices.getOrDefault(queue, Long.MAX_VALUE));
  }
}
