package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** Selects the dead letters of a group that have been neither moved nor purged. A snapshot. */
final class RemainingDeadLetters implements Predicate<Message> {

  private final Map<Integer, List<Long>> removed = new HashMap<>();
  private final Map<QueueId, QueueBounds> bounds = new HashMap<>();

  private final DeadLetterDesk desk;

  RemainingDeadLetters(BrokerServices broker, List<QueueId> queues) {
    desk = broker.operations().messageAdmin().deadLetters();
    for (QueueId queue : queues) {
      bounds.put(queue, broker.offsets().bounds(queue));
      removed.put(queue.queue(), desk.removed(queue));
    }
  }

  long count() {
    return bounds.values().stream().mapToLong(QueueBounds::size).sum()
        - removed.values().stream().mapToLong(List::size).sum();
  }

  long countOpen() {
    return bounds.entrySet().stream()
        .mapToLong(it -> desk.open(it.getKey(), it.getValue().min(), it.getValue().max()).count())
        .sum();
  }

  /** Returns the offset of the queue's newest remaining dead letter. */
  OptionalLong newest(QueueId queue) {
    QueueBounds range = bounds.getOrDefault(queue, QueueBounds.EMPTY);
    return LongStream.iterate(range.max() - 1, it -> it >= range.min(), it -> it - 1)
        .filter(it -> remains(queue.queue(), it))
        .findFirst();
  }

  @Override
  public boolean test(Message deadLetter) {
    return remains(deadLetter.queue(), deadLetter.queueOffset());
  }

  private boolean remains(int queue, long offset) {
    return Collections.binarySearch(removed.getOrDefault(queue, List.of()), offset) < 0;
  }
}
