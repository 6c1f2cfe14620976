package io.escrowmq.light.internal;

import java.util.Comparator;
import java.util.List;

/**
 * One queue of a topic. All members of a group sort queues in the same way, official ones too.
 *
 * @param broker its name
 * @param id counted from 0 on that broker
 */
public record QueueName(String topic, String broker, int id) implements Comparable<QueueName> {

  private static final Comparator<QueueName> ORDER =
      Comparator.comparing(QueueName::topic)
          .thenComparing(QueueName::broker)
          .thenComparingInt(QueueName::id);

  /** As requests and answers write it. */
  public static QueueName of(Json json) {
    return new QueueName(
        json.get("topic").text(), json.get("brokerName").text(), json.get("queueId").number());
  }

  /**
   * The queues of one member: a block of neighbours, and the first members get one more if the
   * numbers do not divide (source: the strategy AVG of Apache RocketMQ).
   *
   * @param all sorted
   * @param self the member's place among the sorted ids of all members
   */
  public static List<QueueName> share(List<QueueName> all, int self, int members) {
    int least = all.size() / members;
    int larger = all.size() % members;
    int from = self * least + Math.min(self, larger);
    return all.subList(from, from + least + (self < larger ? 1 : 0));
  }

  String json() {
    return "{\"topic\":%s,\"brokerName\":%s,\"queueId\":%s}"
        .formatted(Json.quote(topic), Json.quote(broker), id);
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
