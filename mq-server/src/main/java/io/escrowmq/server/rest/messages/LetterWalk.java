package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Scans dead letters in batches, queue by queue, in the order in which they were stored. Not thread-safe. Blocks.
 */
final class LetterWalk {

  private static final int MOST_AT_ONCE = 1_000;

  private final OffsetServices offsets;
  private final List<QueueId> queues;
  private final LetterFilter filter;
  private final Stretch stretch;
  private final boolean reads;
  private ResendPlace place;

  /**
   * Creates a scanner.
   * @param reads true if the original topics are needed; otherwise, without a filter, the offsets are computed without reading the messages
   */
  LetterWalk(
      OffsetServices offsets,
      List<QueueId> queues,
      LetterFilter filter,
      Stretch stretch,
      boolean reads,
      ResendPlace begin) {
    this.offsets = offsets;
    this.queues = queues;
    this.filter = filter;
    this.stretch = stretch;
    this.reads = reads || !filter.wantsAll();
    this.place = begin;
  }

  /**
   * The matching dead letters of one range of a queue, possibly none.
   * @param topics the original topics, if the messages were read
   */
  record Some(QueueId queue, List<Long> offsets, Set<String> topics) {}

  /**
   * Returns the position at which the next batch begins.
   */
  ResendPlace place() {
    return place;
  }

  /**
   * Returns the next batch, or empty at the end.
   */
  Optional<Some> next() {
    while (place.queue() < queues.size()) {
      QueueId queue = queues.get(place.queue());
      long from = Math.max(place.offset(), first(queue));
      long to = Math.min(place.ends().get(place.queue()), end(queue));
      if (from >= to) {
        place = place.nextQueue();
        continue;
      }
      int most = (int) Math.min(MOST_AT_ONCE, to - from);
      if (!reads) {
        place = place.at(from + most);
        List<Long> all = LongStream.range(from, from + most).boxed().toList();
        return Optional.of(new Some(queue, all, Set.of()));
      }
      List<Message> read = offsets.look(queue, from, most);
      // Skips messages that retention has just deleted.
      place = place.at(read.isEmpty() ? from + 1 : read.getLast().queueOffset() + 1);
      List<Message> wanted = read.stream().filter(Withheld::isShown).filter(filter).toList();
      return Optional.of(
          new Some(
              queue,
              wanted.stream().map(Message::queueOffset).toList(),
              wanted.stream().map(LetterFilter::origin).collect(Collectors.toSet())));
    }
    return Optional.empty();
  }

  private long first(QueueId queue) {
    long min = offsets.bounds(queue).min();
    return stretch.fromMs() <= 0
        ? min
        : Math.max(min, offsets.offsetAt(queue, stretch.fromMs(), false));
  }

  private long end(QueueId queue) {
    return stretch.toMs() == Long.MAX_VALUE
        ? Long.MAX_VALUE
        : offsets.offsetAt(queue, stretch.toMs() + 1, false);
  }
}
