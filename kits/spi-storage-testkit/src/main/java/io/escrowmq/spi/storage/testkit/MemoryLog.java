package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.engine.AppendListeners;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads visible messages. */
final class MemoryLog implements MessageLog {

  private final MemoryStoreLock storeLock;
  private final MemoryContents contents;
  private final AppendListeners listeners = new AppendListeners();

  MemoryLog(MemoryStoreLock storeLock, MemoryContents contents) {
    this.storeLock = storeLock;
    this.contents = contents;
  }

  @Override
  public MessageBatch read(QueueId id, long fromOffset, ReadLimits limits) {
    return storeLock.withLock(() -> MessageBatch.owned(take(id, fromOffset, limits), boundsOf(id)));
  }

  @Override
  public QueueBounds bounds(QueueId id) {
    return storeLock.withLock(() -> boundsOf(id));
  }

  @Override
  public long offsetAt(QueueId id, long timeMs) {
    return storeLock.withLock(() ->
        queue(id).messages.values().stream()
            .filter(message -> message.storeTimeMs() >= timeMs)
            .findFirst()
            .map(Message::queueOffset)
            .orElse(queue(id).max));
  }

  @Override
  public Optional<Message> at(long position) {
    return storeLock.withLock(() -> Optional.ofNullable(contents.visible.get(position)));
  }

  @Override
  public List<QueueId> queues(Optional<QueueId> after, int limit) {
    return storeLock.withLock(() ->
        contents.queues.entrySet().stream()
            .filter(queue -> queue.getValue().max > 0)
            .map(Map.Entry::getKey)
            .filter(id -> after.isEmpty() || id.compareTo(after.get()) > 0)
            .sorted()
            .limit(limit)
            .toList());
  }

  @Override
  public Registration onAppend(AppendListener listener) {
    return listeners.add(listener);
  }

  /** Notifies all listeners. Called after the appended messages have become readable. */
  void announce(QueueId id, long maxOffset) {
    listeners.announce(Map.of(id, maxOffset));
  }

  private List<Message> take(QueueId id, long fromOffset, ReadLimits limits) {
    List<Message> taken = new ArrayList<>();
    if (fromOffset < queue(id).min) {
      return taken;
    }
    long bytes = 0;
    for (Message message : queue(id).messages.tailMap(fromOffset).values()) {
      bytes += message.size();
      boolean full = taken.size() == limits.maxMessages() || bytes > limits.maxBytes();
      if (full && !taken.isEmpty()) {
        break;
      }
      taken.add(message);
    }
    return taken;
  }

  private QueueBounds boundsOf(QueueId id) {
    return queue(id).bounds();
  }

  private MemoryContents.Queue queue(QueueId id) {
    MemoryContents.Queue queue = contents.queues.get(id);
    return queue == null ? new MemoryContents.Queue() : queue;
  }
}
