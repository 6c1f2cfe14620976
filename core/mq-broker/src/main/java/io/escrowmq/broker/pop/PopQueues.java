package io.escrowmq.broker.pop;

import io.escrowmq.broker.runtime.LargeChange;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Holds a {@link PopQueue} for every group and queue requested since startup. Each takes a few hundred bytes, plus its leases. Thread-safe.
 */
final class PopQueues {

  private record Key(String group, QueueId queue) {}

  private final Parts parts;
  private final Map<Key, PopQueue> queues = new ConcurrentHashMap<>();

  /**
   * The components that the queues share.
   * @param available called when a queue may have messages for a group; does not block
   * @param closed true once another server may own the store; timers then do nothing
   */
  record Parts(
      ReadSide side,
      BrokerSettings settings,
      PopCounters counters,
      BiConsumer<String, QueueId> available,
      BooleanSupplier closed) {}

  PopQueues(Parts parts) {
    this.parts = parts;
  }

  PopQueue of(String group, QueueId queue) {
    return queues.computeIfAbsent(new Key(group, queue), _ -> new PopQueue(group, queue, parts));
  }

  void moved(String group, QueueId queue, long offset) {
    if (!queues.isEmpty()) {
      PopQueue known = queues.get(new Key(group, queue));
      if (known != null) {
        known.moved(offset);
      }
    }
  }

  void forgotten(String group) {
    List<CompletableFuture<Boolean>> unloaded = new ArrayList<>();
    queues.forEach((key, queue) -> {
      if (key.group().equals(group)) {
        unloaded.add(queue.ask(PopQueue.Round::forget).toCompletableFuture());
      }
    });
    CompletableFuture.allOf(unloaded.toArray(CompletableFuture[]::new)).join();
    Storage storage = parts.side().storage();
    LargeChange.write(storage, PopRows.deletionsOf(storage.tables(), group));
  }
}
