package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.writes.QueueFence;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates missing topics, each by one write for which all callers wait. Thread-safe. */
final class TopicCreator {
  private static final Logger LOG = LoggerFactory.getLogger(TopicManager.class);

  private final Storage storage;
  private final QueueFence fence;
  private final TopicCache topics;
  private final Map<String, PendingTopicCreation> creations = new ConcurrentHashMap<>();

  TopicCreator(Storage storage, QueueFence fence, TopicCache topics) {
    this.storage = storage;
    this.fence = fence;
    this.topics = topics;
  }

  /** Returns the existing topic, or stores the given one with further rows. Does not block. */
  CompletionStage<TopicConfig> create(TopicConfig topic, List<Mutation> rows) {
    PendingTopicCreation mine = new PendingTopicCreation(topic);
    PendingTopicCreation running = creations.putIfAbsent(topic.name(), mine);
    if (running != null) {
      return running.join();
    }
    TopicConfig found = topics.find(topic.name());
    if (found != null) {
      creations.remove(topic.name(), mine);
      mine.succeeded(() -> {});
      return CompletableFuture.completedFuture(found);
    }
    CompletableFuture<TopicConfig> first = mine.join();
    int queues = topic.readQueues();
    storage
        .write(batchOf(topic).addAll(rows).build())
        .whenComplete((_, failure) -> {
          if (failure == null) {
            fence.open(topic.name(), queues);
            mine.succeeded(() -> publish(topic, mine));
          } else {
            StoreWrites.ifAppliedLate(
                failure,
                () -> {
                  fence.open(topic.name(), queues);
                  topics.put(topic);
                });
            mine.failed(() -> creations.remove(topic.name(), mine), BrokerExceptions.of(failure));
          }
        });
    return first;
  }

  /** Creates a missing topic, and blocks until the cache has it. */
  void createAndAwait(TopicConfig topic) {
    TopicConfig _ = BrokerExceptions.await(whenCached(create(topic, List.of())));
  }

  /** A creation resumes its waiting sends before the cache has the topic, to keep their order. */
  CompletionStage<TopicConfig> whenCached(CompletionStage<TopicConfig> creation) {
    return creation.thenCompose(topic -> {
      PendingTopicCreation running = creations.get(topic.name());
      return running == null
          ? CompletableFuture.completedFuture(topic)
          : running.ended().thenApply(_ -> topic);
    });
  }

  /** Starts the batch that stores a topic. */
  static WriteBatch.Builder batchOf(TopicConfig topic) {
    WriteBatch.Builder batch = WriteBatch.builder().add(TopicManager.putOf(topic));
    return CleanupPolicy.of(topic).isCustom()
        ? batch.add(RetentionGuard.require(TopicManager.RETENTION_GUARD))
        : batch;
  }

  private void publish(TopicConfig topic, PendingTopicCreation creation) {
    topics.put(topic);
    creations.remove(topic.name(), creation);
    LOG.info("topic {} {}", topic.name(), TopicChangeText.of(true, topic));
  }
}
