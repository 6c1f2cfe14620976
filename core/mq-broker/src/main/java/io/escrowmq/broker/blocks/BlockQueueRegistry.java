package io.escrowmq.broker.blocks;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queues that have or had blocks, in memory. Extends every trim of such a queue to its blocks.
 * Thread-safe; only the constructor reads the store.
 */
final class BlockQueueRegistry {

  private final Storage engine;
  private final Map<QueueId, BlockQueue> queues = new ConcurrentHashMap<>();
  private final NavigableMap<Integer, QueueId> byNumber = new ConcurrentSkipListMap<>();

  BlockQueueRegistry(Storage engine) {
    this.engine = engine;
    TableScan.all(engine.tables(), BlockQueue.TABLE)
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

  private void publish(TrimRow trim) {
    queues.computeIfPresent(trim.queue(), (_, queue) -> queue.trimmedTo(trim.offset()));
  }

  /**
   * Trims only the blocks of a queue, and not the queue in the underlying engine. Waits for the
   * store.
   */
  void trimBlocks(TrimRow trim) {
    BrokerExceptions.await(
        engine.write(WriteBatch.of(new Mutation.Put(TrimRow.TABLE, trim.key(), Bytes.EMPTY))));
    publish(trim);
  }

  /**
   * Writes a batch, and adds a {@link TrimRow} for each trim of a registered queue. The receipt
   * omits the results of the added rows.
   */
  synchronized CompletionStage<WriteReceipt> writeWithTrims(WriteBatch batch) {
    List<TrimRow> trims = new ArrayList<>();
    List<Mutation> mutations = new ArrayList<>(batch.mutations());
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Trim trim && queues.containsKey(trim.queue())) {
        trims.add(new TrimRow(trim.queue(), trim.newMinOffset()));
        mutations.add(new Mutation.Put(TrimRow.TABLE, trims.getLast().key(), Bytes.EMPTY));
      }
    }
    if (trims.isEmpty()) {
      return engine.write(batch);
    }
    return engine
        .write(new WriteBatch(mutations, batch.durability(), batch.patient(), batch.large()))
        .thenApply(receipt -> {
          if (receipt.applied()) {
            trims.forEach(this::publish);
          }
          return new WriteReceipt(
              receipt.applied(),
              receipt.storeTimeMs(),
              receipt.outcomes().subList(0, batch.mutations().size()));
        });
  }
}
