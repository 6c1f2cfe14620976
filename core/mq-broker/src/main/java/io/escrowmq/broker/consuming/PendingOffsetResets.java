package io.escrowmq.broker.consuming;

import io.escrowmq.spi.storage.QueueId;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Holds the offsets to which an operator reset a group, for members that track their own offsets.
 * Lite pull consumers ignore the reset notification (request 220) and follow only the pull response
 * (source: {@code DefaultLitePullConsumerImpl} and {@code MQClientInstance.resetOffset} of Apache
 * RocketMQ). Each offset is returned once. Thread-safe.
 */
final class PendingOffsetResets {

  private record GroupQueue(String group, QueueId queue) {}

  private final Map<GroupQueue, Long> offsets = new ConcurrentHashMap<>();

  /**
   * Records an offset reset of the group.
   *
   * @param online tests whether a group has members; the entries of groups without members are
   *     removed
   */
  void add(String group, Map<QueueId, Long> moved, Predicate<String> online) {
    offsets.keySet().removeIf(groupQueue -> !online.test(groupQueue.group()));
    moved.forEach((queue, offset) -> offsets.put(new GroupQueue(group, queue), offset));
  }

  /**
   * Removes and returns the pending reset offset of the group for the queue, if there is one.
   * Called for every pull.
   */
  OptionalLong take(String group, QueueId queue) {
    if (offsets.isEmpty()) {
      return OptionalLong.empty();
    }
    Long found = offsets.remove(new GroupQueue(group, queue));
    return found == null ? OptionalLong.empty() : OptionalLong.of(found);
  }
}
