package io.escrowmq.broker.blocks;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches the {@link BlockQueue} of every queue that has or had blocks. Thread-safe; only the
 * constructor reads the store.
 */
final class BlockQueueRegistry {

  /**
   * The key of a row that releases up to 1.2.0 stored while groups kept expired messages. It
   * describes no queue.
   */
  private static final Bytes MARKER_KEY =
      BlockQueue.keyOf(
          new QueueId("messages that groups keep (keep.unfinished, dead.letter.reserve.time)", 0));

  private final Storage engine;
  private final Map<QueueId, BlockQueue> queues = new ConcurrentHashMap<>();
  private final NavigableMap<Integer, QueueId> byNumber = new ConcurrentSkipListMap<>();

  BlockQueueRegistry(Storage engine) {
    this.engine = engine;
    TableScan.all(engine.tables(), BlockQueue.TABLE).stream()
        .filter(row -> !row.key().equals(MARKER_KEY))
        .forEach(row -> publish(BlockQueue.decode(row)));
    TrimRow.scan(engine.tables(), Bytes.EMPTY).forEach(this::publish);
  }

  @Nullable BlockQueue find(QueueId queue) {
    return queues.isEmpty() ? null : queues.get(queue);
  }

  Optional<BlockQueue> ofPosition(long position) {
    return Optional.ofNullable(byNumber.get(BlockQueue.numberOf(position))).map(queues::get);
  }

  Stream<BlockQueue> all() {
    return queues.values().stream();
  }

  /**
   * Adds the queue if it is new. Every trim that is submitted afterwards gets a {@link TrimRow}.
   */
  synchronized BlockQueue register(QueueId queue) {
    BlockQueue known = queues.get(queue);
    if (known != null) {
      return known;
    }
    int number = byNumber.isEmpty() ? 0 : byNumber.lastKey() + 1;
    if (number > BlockQueue.MAX_NUMBER) {
      throw new StorageException.TooLarge(
          "the number of queues with blocks", number, BlockQueue.MAX_NUMBER);
    }
    BlockQueue created = new BlockQueue(queue, number, 0, 0, 0, 0, 0);
    publish(created);
    return created;
  }

  void publish(BlockQueue queue) {
    byNumber.put(queue.number(), queue.id());
    queues.merge(queue.id(), queue, (before, after) -> after.trimmedTo(before.startOffset()));
  }

  void publish(TrimRow trim) {
    queues.computeIfPresent(trim.queue(), (_, queue) -> queue.trimmedTo(trim.offset()));
  }

  /**
   * Trims only the blocks of a queue, and not the queue in the underlying engine. Waits for the
   * store.
   */
  void trimBlocks(TrimRow trim) {
    StoreWrites.atomic(engine, WriteBatch.of(trim.put()), () -> publish(trim));
  }
}
