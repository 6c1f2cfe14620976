package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Comparator;

/**
 * The name of a task. {@code payments@3} reads queue 3 of the topic on the task's broker, and
 * {@code @3} owns partition 3 of the keys.
 *
 * @param topic the topic, or empty for a partition
 */
public record TaskName(String topic, int number) implements Comparable<TaskName> {
  private static final Comparator<TaskName> ORDER =
      Comparator.comparing(TaskName::isPartition)
          .thenComparing(TaskName::topic)
          .thenComparingInt(TaskName::number);

  public static TaskName partition(int number) {
    return new TaskName("", number);
  }

  public boolean isPartition() {
    return topic.isEmpty();
  }

  void write(ByteWriter out) {
    out.text(topic).number(number);
  }

  static TaskName read(ByteReader in) {
    return new TaskName(in.text(), in.count());
  }

  @Override
  public int compareTo(TaskName other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return topic + "@" + number;
  }
}
