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
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the messages of topics that outlive the store's retention, and the messages that groups
 * still need, into blocks, just before the engine deletes them. Thread-safe; waits for the store.
 */
final class ExpiringMessageMover implements QueueReaders {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiringMessageMover.class);

  private final BlockStorage storage;
  private final QueueReaders consumers;
  private final Predicate<String> outlivesStore;
  private final UnaryOperator<Map<QueueId, Long>> neededByGroups;
  private final BooleanSupplier closed;

  /**
   * Creates an instance.
   *
   * @param consumers the readers that are notified of messages that are deleted rather than moved
   *     into blocks
   * @param outlivesStore whether a topic needs blocks
   * @param neededByGroups see {@link GroupRetention#neededFrom}
   */
  ExpiringMessageMover(
      BlockStorage storage,
      QueueReaders consumers,
      Predicate<String> outlivesStore,
      UnaryOperator<Map<QueueId, Long>> neededByGroups,
      BooleanSupplier closed) {
    this.storage = storage;
    this.consumers = consumers;
    this.outlivesStore = outlivesStore;
    this.neededByGroups = neededByGroups;
    this.closed = closed;
  }

  @Override
  public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
    Map<QueueId, Long> kept = new HashMap<>(consumers.keptFrom(expiringBelow));
    Map<QueueId, Long> deletable = new HashMap<>();
    expiringBelow.forEach((queue, end) -> {
      if (outlivesStore.test(queue.topic())) {
        kept.put(queue, move(queue, end));
      } else {
        deletable.put(queue, end);
      }
    });
    Map<QueueId, Long> needed = new HashMap<>(neededByGroups.apply(deletable));
    // Blocks also take the messages of links, which would otherwise stop the deletion of all
    // topics.
    kept.forEach((queue, first) -> {
      if (first < deletable.getOrDefault(queue, first)) {
        needed.merge(queue, first, Math::min);
      }
    });
    deletable.forEach((queue, end) -> {
      Long first = needed.get(queue);
      if (isArchived(queue)) {
        // The archive keeps messages in place. The topic's own limits apply in TopicCleaner.
        kept.put(queue, first == null ? end : first);
      } else if (first != null) {
        deleteBelow(queue, first);
        kept.put(queue, move(queue, end));
      } else {
        // The blocks hold the oldest messages, so they must be deleted before the engine's.
        storage.blocksOf(queue).ifPresent(it -> deleteBelow(queue, Math.min(end, it.endOffset())));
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

  private void deleteBelow(QueueId queue, long end) {
    long min = storage.log().bounds(queue).min();
    if (min < end) {
      consumers.beforeDeletion(Map.of(queue, end));
      StoreWrites.atomic(storage, new Mutation.Trim(queue, end));
      consumers.forgotten(Map.of(queue, new QueueBounds(min, end)));
    }
  }

  private boolean isArchived(QueueId queue) {
    return storage.archive().defaultMaxAge(queue.topic()).isPresent();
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
    // After keptFrom, the remaining blocks cover all offsets that the engine may delete.
    lost.keySet().removeIf(queue -> !isArchived(queue) && storage.blocksOf(queue).isPresent());
    consumers.beforeDeletion(lost);
  }
}
