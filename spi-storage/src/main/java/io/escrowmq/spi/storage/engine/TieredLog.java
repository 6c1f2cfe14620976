package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.FileRange;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.Optional;

/**
 * A log that serves old messages from a second tier, such as an archive, and newer messages from
 * the engine's log. Queues and appends are the same as in the engine's log.
 */
@Internal
public interface TieredLog extends MessageLog {

  /** Returns the engine's log. */
  MessageLog local();

  @Override
  default List<QueueId> queues(Optional<QueueId> after, int limit) {
    return local().queues(after, limit);
  }

  @Override
  default Registration onAppend(AppendListener listener) {
    return local().onAppend(listener);
  }

  /** Messages that were read from the engine's log, with the queue's bounds across both tiers. */
  record LocalBatch(MessageBatch batch, QueueBounds bounds) implements MessageBatch {

    @Override
    public List<Message> messages() {
      return batch.messages();
    }

    @Override
    public Optional<FileRange> fileRange(int index) {
      return batch.fileRange(index);
    }

    @Override
    public void close() {
      batch.close();
    }
  }
}
