package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.TopicConfig;
import java.util.TreeMap;

/** Describes the creation or update of a topic for the log. */
final class TopicChangeText {

  private TopicChangeText() {}

  static String of(boolean created, TopicConfig topic) {
    return "%s: %s read queues, %s write queues, %s%s%s"
        .formatted(
            created ? "created" : "updated",
            topic.readQueues(),
            topic.writeQueues(),
            access(topic),
            topic.ordered() ? ", ordered" : "",
            topic.attributes().isEmpty()
                ? ""
                : ", attributes " + new TreeMap<>(topic.attributes()));
  }

  private static String access(TopicConfig topic) {
    if (topic.readable()) {
      return topic.writable() ? "read-write" : "read-only";
    }
    return topic.writable() ? "write-only" : "reads and writes disabled";
  }
}
