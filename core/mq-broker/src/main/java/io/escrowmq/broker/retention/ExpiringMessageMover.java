package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the messages of topics that outlive the store's retention into blocks, just before the
 * engine deletes them. Thread-safe; waits for the store.
 */
final class ExpiringMessageMover implements QueueReaders {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiringMessageMover.class);

  private final BlockStorage storage;
  private final QueueReaders consumers;
  private final Predicate<String> outlivesStore;
  private final BooleanSupplier closed;

  /**
   * Creates an instance.
   *
   * @param consumers the readers that are notified of messages that are deleted rather than moved
   *     into blocks
   * @param outlivesStore whether a topic needs blocks
   */
  ExpiringMessageMover(
      BlockStorage storage,
      QueueReaders consumers,
      Predicate<String> outlivesStore,
      BooleanSupplier closed) {
    this.storage = storage;
    this.consumers = consumers;
    this.outlivesStore = outlivesStore;
    this.closed = closed;
  }

  @Override
  public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
    Map<QueueId, Long> kept = new HashMap<>(consumers.keptFrom(expiringBelow));
    expiringBelow.forEach((queue, end) -> {
      if (outlivesStore.test(queue.topic())) {
        kept.put(queue, move(queue, end));
      } else if (storage.archive().defaultMaxAge(queue.topic()).isEmpty()) {
        // The blocks of an archived topic expire only by the topic's limits, in TopicRetention.
        expireBlocks(queue, Math.min(end, kept.getOrDefault(queue, end)));
      }
    });
    return kept;
  }

  /**
   * Copies the queue's messages below {@code end} into blocks. Returns the offset below which the
   * engine may delete its copies.
   */
  private long move(QueueId queue, long end) {
    long[] moved = new long[1];
    try {
      storage.modify(
          queue,
          closed,
          writer -> {
            LOG.debug("moving messages of queue {} below offset {} into blocks", queue, end);
            moved[0] = writer.append(end, _ -> true);
            LOG.debug("moved messages of queue {} below offset {}", queue, moved[0]);
          });
    } catch (CancellationException _) {
      return 0; // The next broker continues the move.
    }
    return moved[0];
  }

  /**
   * Deletes the blocks below {@code end} for a topic that no longer outlives the store's retention.
   * The blocks hold the oldest messages, so they must be deleted before the engine's messages.
   */
  private void expireBlocks(QueueId queue, long end) {
    storage
        .blocksOf(queue)
        .map(blocks -> new QueueBounds(blocks.startOffset(), Math.min(end, blocks.endOffset())))
        .filter(expired -> expired.size() > 0)
        .ifPresent(expired -> {
          consumers.beforeDeletion(Map.of(queue, expired.max()));
          StoreWrites.atomic(storage, new Mutation.Trim(queue, expired.max()));
          consumers.forgotten(Map.of(queue, expired));
        });
  }

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    Map<QueueId, Long> read = new HashMap<>(consumers.readUntil(queues));
    // Topics that use blocks are reported as completely read, so that the engine may free their
    // space on a full disk. No message is lost, because the messages are moved into blocks first.
    queues.stream()
        .filter(queue -> outlivesStore.test(queue.topic()))
        .forEach(queue -> read.put(queue, Long.MAX_VALUE));
    return read;
  }

  @Override
  public void forgotten(Map<QueueId, QueueBounds> messages) {
    Map<QueueId, QueueBounds> deleted = new HashMap<>(messages);
    deleted.replaceAll((queue, range) -> {
      long movedBelow = storage.blocksOf(queue).map(BlockQueue::endOffset).orElse(0L);
      return new QueueBounds(Math.max(range.min(), movedBelow), range.max());
    });
    deleted.values().removeIf(range -> range.size() <= 0);
    if (!deleted.isEmpty()) {
      consumers.forgotten(deleted);
    }
  }

  @Override
  public void beforeDeletion(Map<QueueId, Long> deletedBelow) {
    Map<QueueId, Long> lost = new HashMap<>(deletedBelow);
    lost.keySet().removeIf(queue -> outlivesStore.test(queue.topic()));
    consumers.beforeDeletion(lost);
  }
}
