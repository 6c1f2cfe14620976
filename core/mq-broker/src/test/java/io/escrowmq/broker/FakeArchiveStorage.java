package io.escrowmq.broker;

import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.TieredLog;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Treats the low offsets of a topic as archived: the index omits them, and an outage makes them
 * unreadable.
 */
public final class FakeArchiveStorage extends ForwardingStorage implements ArchiveTier {
  public final Map<String, Long> archivedBelow = new HashMap<>();
  public boolean outage;

  public FakeArchiveStorage(Storage engine) {
    super(engine);
  }

  @Override
  public ArchiveTier archive() {
    return this;
  }

  @Override
  public Optional<Duration> defaultMaxAge(String topic) {
    return Optional.of(Duration.ofDays(90));
  }

  @Override
  public long localStartOffset(QueueId queue) {
    return Math.min(archivedBelow.getOrDefault(queue.topic(), 0L), super.log().bounds(queue).max());
  }

  private boolean isArchived(Message message) {
    return message.queueOffset() < localStartOffset(message.queueId());
  }

  @Override
  public MessageIndex index() {
    return query -> find(query, false);
  }

  @Override
  public MessageIndex.Answer find(MessageIndex.Query query) {
    requireBucket();
    return find(query.page(query.limit(), Optional.empty()), true);
  }

  private MessageIndex.Answer find(MessageIndex.Query query, boolean archived) {
    return new MessageIndex.Answer(
        super.index().find(query).messages().stream()
            .filter(it -> isArchived(it) == archived)
            .toList(),
        Optional.empty());
  }

  private void requireBucket() {
    if (outage) {
      throw StorageException.retriable("the bucket is away", "Wait.");
    }
  }

  @Override
  public MessageLog log() {
    MessageLog engine = super.log();
    return new TieredLog() {
      @Override
      public MessageLog local() {
        return engine;
      }

      @Override
      public MessageBatch read(QueueId queue, long from, ReadLimits limits) {
        if (from < localStartOffset(queue)) {
          requireBucket();
        }
        return engine.read(queue, from, limits);
      }

      @Override
      public QueueBounds bounds(QueueId queue) {
        return engine.bounds(queue);
      }

      @Override
      public long offsetAt(QueueId queue, long timeMs) {
        return engine.offsetAt(queue, timeMs);
      }

      @Override
      public Optional<Message> at(long position) {
        return engine.at(position).filter(it -> !isArchived(it));
      }
    };
  }
}
