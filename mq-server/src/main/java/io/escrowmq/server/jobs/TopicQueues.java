package io.escrowmq.server.jobs;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.stream.IntStream;

/** The readable queues of a topic on one broker. A topic that does not exist has no queues. */
public record TopicQueues(BrokerServices broker, String topic) {
  public List<QueueId> list() {
    return IntStream.range(
            0, broker.topics().configured(topic).map(TopicConfig::readQueues).orElse(0))
        .mapToObj(number -> new QueueId(topic, number))
        .toList();
  }

  /**
   * Returns the offset at which a job with the given start time begins to read. The time 0 selects
   * the oldest local message, and skips messages that exist only in the archive.
   */
  public static long startOffset(BrokerServices broker, QueueId queue, long timeMs) {
    return broker
        .offsets()
        .offsetAt(queue, timeMs > 0 ? timeMs : OffsetServices.OLDEST_LOCAL, false);
  }

  /** Returns the number of a group's dead letters on a broker that have not been resent. */
  public static long deadLettersOf(BrokerServices broker, String group) {
    return new TopicQueues(broker, TopicNames.deadLetterOf(group))
        .list().stream()
            .mapToLong(queue -> {
              QueueBounds bounds = broker.offsets().bounds(queue);
              return broker
                  .operations()
                  .messageAdmin()
                  .deadLetters()
                  .open(queue, bounds.min(), bounds.max())
                  .count();
            })
            .sum();
  }

  /** Returns the number of messages that were stored in the topic's queues since {@code timeMs}. */
  public long messagesSince(long timeMs) {
    return list().stream()
        .mapToLong(
            queue -> broker.offsets().bounds(queue).sizeFrom(startOffset(broker, queue, timeMs)))
        .sum();
  }
}
