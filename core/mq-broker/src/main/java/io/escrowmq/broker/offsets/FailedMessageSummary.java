package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * The oldest origin times in one retry or dead-letter queue, whose messages are not in the order of
 * their origins. Reads each message once, and keeps an entry for each day. Not thread-safe.
 */
final class FailedMessageSummary {
  private static final ReadLimits PAGE = new ReadLimits(1_024, 1 << 20);

  private final MessageLog log;
  private final QueueId queue;
  private final Deque<Day> days = new ArrayDeque<>();
  private QueueBounds verifiedBounds = QueueBounds.EMPTY;

  /** The messages that were stored on one day. */
  private static final class Day {
    private long originMs = Long.MAX_VALUE;
    private long lastOffset;
    private long lastStoreMs;
  }

  FailedMessageSummary(MessageLog log, QueueId queue) {
    this.log = log;
    this.queue = queue;
  }

  /** Returns a lower bound of the origin times; {@link Long#MAX_VALUE} for none. Blocks. */
  long oldestOriginMs() {
    QueueBounds bounds = log.bounds(queue);
    days.removeIf(day -> day.lastOffset < bounds.min());
    if (!days.isEmpty() && !bounds.equals(verifiedBounds) && !isStored(days.getLast())) {
      days.clear(); // the topic was deleted and created again
    }
    verifiedBounds = bounds;
    long next = days.isEmpty() ? bounds.min() : days.getLast().lastOffset + 1;
    while (next < bounds.max()) {
      try (MessageBatch batch = log.read(queue, next, PAGE)) {
        if (batch.messages().isEmpty()) {
          return DeliveryHorizon.UNKNOWN_MS;
        }
        batch.messages().forEach(this::add);
      }
      next = days.getLast().lastOffset + 1;
    }
    return days.stream().mapToLong(day -> day.originMs).reduce(Long.MAX_VALUE, Math::min);
  }

  private boolean isStored(Day day) {
    return MessageLookups.firstFrom(log, queue, day.lastOffset, Message::storeTimeMs)
        .filter(it -> it == day.lastStoreMs)
        .isPresent();
  }

  private void add(Message message) {
    long today = TimeUnit.MILLISECONDS.toDays(message.storeTimeMs());
    if (days.isEmpty() || TimeUnit.MILLISECONDS.toDays(days.getLast().lastStoreMs) < today) {
      days.add(new Day());
    }
    Day day = days.getLast();
    day.lastOffset = message.queueOffset();
    day.lastStoreMs = message.storeTimeMs();
    day.originMs = Math.min(day.originMs, DeliveryHorizon.originMs(message));
  }
}
