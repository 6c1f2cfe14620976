package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.retention.ReplayRetention.Part;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures the bytes that retention keeps for the readers of topics: each queue from the slowest
 * keeping group's offset on, and all expired messages that are in blocks. A group's expired retries
 * and dead letters count in each of its topics, because only these can refuse sends. The messages
 * that only a {@linkplain ReplayRetention replay} needs are listed apart. Not thread-safe; blocks.
 */
final class BacklogMeter {

  private static final int SAMPLES_PER_QUEUE = 4;

  private final BlockStorage storage;
  private final TopicSizes sizes;
  private Map<QueueId, MeasuredRange> current = new HashMap<>();
  private Map<QueueId, MeasuredRange> previous = Map.of();
  private final Map<String, Long> failedBytesByGroup = new HashMap<>();
  private Map<QueueId, Part> forReplays = Map.of();
  private Map<String, List<Part>> failedPartsByGroup = Map.of();

  /**
   * The size of a backlog, and the group that keeps most of it.
   *
   * @param expiredBytes the part that the store's retention would have deleted
   * @param forReplays the finished messages, which the other values omit
   */
  record Size(long bytes, long expiredBytes, Optional<String> group, List<Part> forReplays) {

    Size withReplays() {
      long finished = ReplayRetention.bytesOf(forReplays);
      return new Size(bytes + finished, expiredBytes + finished, group, forReplays);
    }
  }

  private record MeasuredRange(QueueBounds range, long bytes, boolean exact) {}

  BacklogMeter(BlockStorage storage, TopicSizes sizes) {
    this.storage = storage;
    this.sizes = sizes;
  }

  /** Starts a measurement of all topics, which reads only the ranges that have changed. */
  void begin(Map<QueueId, Part> finished) {
    forReplays = finished;
    failedPartsByGroup =
        finished.values().stream()
            .filter(it -> MessageOrigin.isRetryOrDeadLetter(it.queue().topic()))
            .collect(Collectors.groupingBy(it -> TopicNames.groupOf(it.queue().topic())));
    previous = current;
    current = new HashMap<>();
    failedBytesByGroup.clear();
    for (BlockQueue blocks : storage.queuesWithBlocks()) {
      String topic = blocks.id().topic();
      if (MessageOrigin.isRetryOrDeadLetter(topic)) {
        long bytes =
            forReplays.containsKey(blocks.id())
                ? unfinishedBytes(blocks.id(), storage.extent(blocks.id()))
                : blocks.bytes();
        failedBytesByGroup.merge(TopicNames.groupOf(topic), bytes, Long::sum);
      }
    }
  }

  private long unfinishedBytes(QueueId queue, BlockStorage.Extent expired) {
    Part finished = forReplays.get(queue);
    // Retention may have deleted finished messages since their measurement.
    return Math.max(0, expired.bytes() - (finished == null ? 0 : finished.bytes()));
  }

  /**
   * Measures one topic.
   *
   * @param keepers the offsets of each group that keeps the topic's messages
   * @param exact false to extrapolate from samples
   */
  Size measure(List<QueueId> queues, Map<String, Map<QueueId, Long>> keepers, boolean exact) {
    Map<Optional<String>, Long> byKeeper = new HashMap<>();
    keepers
        .keySet()
        .forEach(it -> byKeeper.put(Optional.of(it), failedBytesByGroup.getOrDefault(it, 0L)));
    long expiredBytes = byKeeper.values().stream().mapToLong(it -> it).sum();
    for (QueueId queue : queues) {
      QueueBounds bounds = storage.log().bounds(queue);
      Optional<Map.Entry<String, Long>> slowest =
          keepers.entrySet().stream()
              .map(it -> Map.entry(it.getKey(), it.getValue().getOrDefault(queue, 0L)))
              .filter(it -> it.getValue() < bounds.max())
              .min(Map.Entry.comparingByValue());
      long offset = slowest.map(Map.Entry::getValue).orElse(bounds.max());
      BlockStorage.Extent expired = storage.extent(queue);
      QueueBounds rest =
          new QueueBounds(
              Math.clamp(Math.max(offset, expired.endOffset()), bounds.min(), bounds.max()),
              bounds.max());
      long unfinished = unfinishedBytes(queue, expired);
      long bytes = unfinished + (rest.size() > 0 ? bytesOf(queue, rest, exact) : 0);
      if (bytes > 0) {
        byKeeper.merge(slowest.map(Map.Entry::getKey), bytes, Long::sum);
      }
      expiredBytes += unfinished;
    }
    return new Size(
        byKeeper.values().stream().mapToLong(it -> it).sum(),
        expiredBytes,
        byKeeper.entrySet().stream().max(Map.Entry.comparingByValue()).flatMap(Map.Entry::getKey),
        replayPartsOf(queues, keepers.keySet()));
  }

  private List<Part> replayPartsOf(List<QueueId> queues, Set<String> keepers) {
    return Stream.concat(
            queues.stream().map(forReplays::get).filter(Objects::nonNull),
            keepers.stream().flatMap(it -> failedPartsByGroup.getOrDefault(it, List.of()).stream()))
        .toList();
  }

  private long bytesOf(QueueId queue, QueueBounds range, boolean exact) {
    MeasuredRange known = current.getOrDefault(queue, previous.get(queue));
    if (known == null || !known.range().equals(range) || (exact && !known.exact())) {
      List<SizeSpan> spans =
          exact
              ? sizes.measure(queue, range.min())
              : sizes.estimate(queue, range.min(), SAMPLES_PER_QUEUE).spans();
      known = new MeasuredRange(range, SizeSpan.bytesOf(spans), exact);
    }
    current.put(queue, known);
    return known.bytes();
  }
}
