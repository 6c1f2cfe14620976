package io.escrowmq.broker.consuming;

import io.escrowmq.spi.storage.QueueId;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Where members go on that keep their own count, because an operator moved their group: lite pull
 * consumers pass over the message about it (request 220) and only follow the answer to a pull
 * (source: {@code DefaultLitePullConsumerImpl} and {@code MQClientInstance.resetOffset} of Apache
 * RocketMQ). Each place is told once. Thread-safe.
 */
final class Redirections {

  private record Place(String group, QueueId queue) {}

  private final Map<Place, Long> offsets = new ConcurrentHashMap<>();

  /**
   * The group was moved.
   *
   * @param online whether a group has members: places of others are forgotten
   */
  void add(String group, Map<QueueId, Long> moved, Predicate<String> online) {
    offsets.keySet().removeIf(place -> !online.test(place.group()));
    moved.forEach((queue, offset) -> offsets.put(new Place(group, queue), offset));
  }

  /** Where the group has to go on in the queue, if it was not told yet. Asked by every pull. */
  OptionalLong take(String group, QueueId queue) {
    if (offsets.isEmpty()) {
      return OptionalLong.empty();
    }
    Long found = offsets.remove(new Place(group, queue));
    return found == null ? OptionalLong.empty() : OptionalLong.of(found);
  }
}
