package io.escrowmq.server.history;

import io.escrowmq.broker.history.SeriesName;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.overview.ArchiveFallback;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Counts new dead letters from the growth of the dead-letter queues, which covers every way in
 * which a message gets there. Blocks; not thread-safe.
 */
final class DeadLetterSampler {

  /** The origin topics of more new letters in one queue are extrapolated from this many. */
  private static final int MAX_EXAMINED = 256;

  private final BrokerServices broker;
  private Map<QueueId, Long> countedUntil = Map.of();

  DeadLetterSampler(BrokerServices broker) {
    this.broker = broker;
  }

  /**
   * Returns the dead letters since the previous call or the broker's start: of each group, of each
   * origin topic, and in total.
   */
  Map<SeriesName, Long> sample() {
    Map<SeriesName, Long> counts = new HashMap<>();
    Map<QueueId, Long> ends = new HashMap<>();
    for (TopicConfig topic : broker.topics().list()) {
      if (TopicNames.isDeadLetter(topic.name())) {
        for (int number = 0; number < topic.readQueues(); number++) {
          QueueId queue = new QueueId(topic.name(), number);
          QueueBounds bounds = broker.offsets().bounds(queue);
          count(queue, bounds, counts);
          ends.put(queue, bounds.max());
        }
      }
    }
    countedUntil = ends;
    return counts;
  }

  private void count(QueueId queue, QueueBounds bounds, Map<SeriesName, Long> counts) {
    Long known = countedUntil.get(queue);
    long from =
        known != null
            ? known
            : ArchiveFallback.orElse(
                () -> broker.offsets().offsetAt(queue, broker.operations().startedAtMs(), false),
                _ -> bounds.max());
    long added = bounds.max() - from;
    if (added <= 0) {
      return;
    }
    counts.merge(SeriesName.BROKER, added, Long::sum);
    counts.merge(SeriesName.group(TopicNames.groupOf(queue.topic())), added, Long::sum);
    List<Message> examined =
        ArchiveFallback.orElse(
            () ->
                broker
                    .offsets()
                    .look(queue, Math.max(from, bounds.min()), (int) Math.min(added, MAX_EXAMINED)),
            _ -> List.of());
    examined.stream()
        .flatMap(letter -> MessageOrigin.of(letter).stream())
        .collect(Collectors.groupingBy(SeriesName::topic, Collectors.counting()))
        .forEach(
            (topic, letters) -> counts.merge(topic, letters * added / examined.size(), Long::sum));
  }
}
