package io.escrowmq.broker.retention;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Deletes expired messages of topics whose retention is shorter than the store's. A topic's
 * retention cannot be longer, because the store deletes without regard to topics. Blocks.
 */
public record TopicRetention(
    Storage storage, TopicManager topics, RetentionClock clock, QueueReaders readers) {

  /** Runs one retention pass. */
  public void run() {
    for (TopicConfig topic : topics.list()) {
      Optional<Duration> retention = TopicAttributes.reserveTime(topic);
      if (retention.isPresent()) {
        trim(topic, clock.storedBefore(retention.get()));
      }
    }
  }

  private void trim(TopicConfig topic, long beforeMs) {
    WriteBatch.Builder batch = WriteBatch.builder();
    Map<QueueId, QueueBounds> deleted = new HashMap<>();
    for (int number = 0; number < Math.max(topic.readQueues(), topic.writeQueues()); number++) {
      QueueId queue = new QueueId(topic.name(), number);
      QueueBounds bounds = storage.log().bounds(queue);
      long first =
          bounds.min() == bounds.max()
              ? bounds.max()
              : storage.log().offsetAt(queue, Math.max(0, beforeMs));
      if (first > bounds.min()) {
        batch.add(new Mutation.Trim(queue, first));
        deleted.put(queue, new QueueBounds(bounds.min(), first));
      }
    }
    if (!deleted.isEmpty()) {
      BrokerExceptions.await(storage.write(batch.build()));
      readers.forgotten(deleted);
    }
  }
}
