package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;

/**
 * A store whose reads skip chosen offsets, as the reads of a compacted topic do. For tests of
 * readers. Thread-safe.
 */
public class SparseStorage extends ForwardingStorage {
  private final Map<QueueId, LongPredicate> removed = new ConcurrentHashMap<>();

  public SparseStorage(Storage storage) {
    super(storage);
  }

  /**
   * Hides the matching offsets of a queue. The predicate must not match the queue's last message,
   * which compaction never removes either.
   */
  public void remove(QueueId queue, LongPredicate offsets) {
    removed.merge(queue, offsets, LongPredicate::or);
  }

  @Override
  public MessageLog log() {
    return new SparseLog(super.log(), removed);
  }

  private record SparseLog(MessageLog log, Map<QueueId, LongPredicate> removed)
      implements MessageLog {
    @Override
    public MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits) {
      if (!removed.containsKey(queue)) {
        return log.read(queue, fromOffset, limits);
      }
      try (MessageBatch all =
          log.read(queue, fromOffset, new ReadLimits(Integer.MAX_VALUE, Integer.MAX_VALUE))) {
        List<Message> found = new ArrayList<>();
        long bytes = 0;
        for (Message message :
            all.messages().stream().filter(this::isKept).limit(limits.maxMessages()).toList()) {
          bytes += message.size();
          if (found.isEmpty() || bytes <= limits.maxBytes()) {
            found.add(message.copy());
          }
        }
        return MessageBatch.owned(found, all.bounds());
      }
    }

    private boolean isKept(Message message) {
      return !removed.getOrDefault(message.queueId(), _ -> false).test(message.queueOffset());
    }

    @Override
    public MessageBatch readRecordBatches(QueueId queue, long fromOffset, ReadLimits limits) {
      return removed.containsKey(queue)
          ? read(queue, fromOffset, limits)
          : log.readRecordBatches(queue, fromOffset, limits);
    }

    @Override
    public QueueBounds bounds(QueueId queue) {
      return log.bounds(queue);
    }

    @Override
    public long offsetAt(QueueId queue, long timeMs) {
      return log.offsetAt(queue, timeMs);
    }

    @Override
    public Optional<Message> at(long position) {
      return log.at(position).filter(this::isKept);
    }

    @Override
    public List<QueueId> queues(Optional<QueueId> after, int limit) {
      return log.queues(after, limit);
    }

    @Override
    public Registration onAppend(AppendListener listener) {
      return log.onAppend(listener);
    }
  }
}
