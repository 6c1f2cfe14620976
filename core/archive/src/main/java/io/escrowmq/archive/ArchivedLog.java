package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.format.MessageBlock;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.TieredLog;
import java.util.Optional;

/**
 * Reads from the engine, and from the archive below the engine's minimum offset. A failure of the
 * bucket is reported as a retriable error, because an empty result would make a consumer skip
 * messages.
 */
record ArchivedLog(ArchiveContext context, MessageLog local, ArchiveReader reader)
    implements TieredLog {

  @Override
  public MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits) {
    return extend(local.read(queue, fromOffset, limits), queue, fromOffset, limits, false);
  }

  @Override
  public MessageBatch readRecordBatches(QueueId queue, long fromOffset, ReadLimits limits) {
    return extend(
        local.readRecordBatches(queue, fromOffset, limits), queue, fromOffset, limits, true);
  }

  private MessageBatch extend(
      MessageBatch batch, QueueId queue, long fromOffset, ReadLimits limits, boolean envelopes) {
    QueueBounds bounds = context.bounds(queue, batch.bounds());
    if (!batch.messages().isEmpty()
        || fromOffset < bounds.min()
        || fromOffset >= context.catalog().range(queue).max()) {
      return bounds.equals(batch.bounds()) ? batch : new LocalBatch(batch, bounds);
    }
    long prefetchBelow = limits.maxMessages() > 1 ? batch.bounds().min() : 0;
    batch.close();
    try {
      MessageBlock block = reader.block(queue, fromOffset, prefetchBelow);
      return MessageBatch.owned(block.read(fromOffset, limits, envelopes), bounds);
    } catch (ArchiveException e) {
      throw retriable(e.withEstimatedStoreMs(context.policy().estimatedStoreMs(queue, fromOffset)));
    }
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    return context.bounds(queue);
  }

  @Override
  public long offsetAt(QueueId queue, long timeMs) {
    long offset = local.offsetAt(queue, timeMs);
    QueueBounds archived = context.catalog().range(queue);
    if (offset <= archived.min()
        || offset > archived.max()
        || timeMs > context.catalog().topic(queue.topic()).mark(queue.queue()).lastStoreMs()
        || isLocal(queue, offset - 1)) {
      return offset;
    }
    try {
      return reader.offsetAt(queue, timeMs, archived.min());
    } catch (ArchiveException e) {
      throw retriable(e);
    }
  }

  /**
   * Returns whether the engine still has the message, by reading it. The engine's bounds may be
   * stale: an engine may delete messages, and skip them in {@link #offsetAt}, before it publishes
   * its new bounds.
   */
  private boolean isLocal(QueueId queue, long offset) {
    try (MessageBatch batch = local.read(queue, offset, new ReadLimits(1, 1))) {
      return !batch.messages().isEmpty();
    }
  }

  @Override
  public Optional<Message> at(long position) {
    return local
        .at(position)
        .or(() ->
            reader.cachedAt(position).filter(it -> it.queueOffset() >= bounds(it.queueId()).min()));
  }

  private static StorageException retriable(ArchiveException e) {
    return StorageException.retriable(e.getMessage(), e.remedy(), e);
  }
}
