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
 * The queues that groups pop from, as many as were asked for since the start: a few hundred bytes
 * each beside what is handed out. Thread-safe.
 */
final class PopQueues {

  private record Key(String group, QueueId queue) {}

  private final Parts parts;
  private final Map<Key, PopQueue> queues = new ConcurrentHashMap<>();

  /**
   * What the queues share.
   *
   * @param available is told that there may be something for a group in a queue; does not block
   * @param closed true once somebody else may have the store: timers do nothing then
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
