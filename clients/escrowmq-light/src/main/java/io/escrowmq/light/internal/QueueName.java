package io.escrowmq.light.internal;

import java.util.Comparator;
import java.util.List;

/**
 * Identifies one queue of a topic. All members of a group, including official consumers, sort
 * queues in the same order.
 *
 * @param broker the broker name
 * @param id the queue id on that broker, starting at 0
 */
public record QueueName(String topic, String broker, int id) implements Comparable<QueueName> {

  private static final Comparator<QueueName> ORDER =
      Comparator.comparing(QueueName::topic)
          .thenComparing(QueueName::broker)
          .thenComparingInt(QueueName::id);

  /** Parses the JSON form used in requests and responses. */
  public static QueueName of(JsonElement jsonElement) {
    return new QueueName(
        jsonElement.get("topic").text(),
        jsonElement.get("brokerName").text(),
        jsonElement.get("queueId").number());
  }

  /**
   * Returns the queues assigned to one member: a contiguous range, with one extra queue for the
   * first members if the queues do not divide evenly (source: the AVG strategy of Apache RocketMQ).
   *
   * @param all all queues, sorted
   * @param self the member's index among the sorted ids of all members
   */
  public static List<QueueName> assign(List<QueueName> all, int self, int members) {
    int base = all.size() / members;
    int larger = all.size() % members;
    int from = self * base + Math.min(self, larger);
    return all.subList(from, from + base + (self < larger ? 1 : 0));
  }

  String json() {
    return "{\"topic\":%s,\"brokerName\":%s,\"queueId\":%s}"
        .formatted(JsonElement.quote(topic), JsonElement.quote(broker), id);
  }

  @Override
  public int compareTo(QueueName other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return "queue " + id + " of topic " + topic + " on " + broker;
  }
}
