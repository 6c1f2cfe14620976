package io.escrowmq.node;

import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the shards in which a later release has begun to use a {@link StoreFeatures feature} that
 * this server lacks, so that this server leaves them to other servers. Reads on its own thread,
 * because a locked table must not delay the renewal of leases. The result can be one lease period
 * old, so a shard is checked again when it is opened. Thread-safe.
 */
final class UnreadableShardMonitor implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(UnreadableShardMonitor.class);

  private final SharedStore store;
  private final Map<Integer, String> refusals = new ConcurrentSkipListMap<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  UnreadableShardMonitor(SharedStore store) {
    this.store = store;
  }

  /**
   * Begins to watch the given shards. Throws if a shard of a database is already unreadable. A
   * member of a replicated store starts nevertheless, because the others may need its vote.
   */
  void start(BackgroundWork background, Supplier<List<ShardState>> shards, Duration interval) {
    if (!store.placesShards()) {
      check(store.leases().shards());
    }
    Optional<String> refusal = refusal();
    if (refusal.isPresent()) {
      throw StorageException.fatal(refusal.get(), StoreFeatures.REMEDY);
    }
    background.startThread("shard-features", () -> watch(background, shards, interval));
  }

  boolean isUnreadable(int shard) {
    return refusals.containsKey(shard);
  }

  /** Returns the reason of the first unreadable shard. */
  Optional<String> refusal() {
    return refusals.values().stream().findFirst();
  }

  private void watch(
      BackgroundWork background, Supplier<List<ShardState>> shards, Duration interval) {
    while (!background.await(closed::await, interval) && !Thread.currentThread().isInterrupted()) {
      check(shards.get());
    }
  }

  void check(List<ShardState> shards) {
    // In a database, a shard that was never acquired may have no tables.
    shards.stream()
        .filter(shard -> store.placesShards() || shard.epoch() > 0)
        .forEach(shard -> check(shard.shard()));
  }

  private void check(int shard) {
    try {
      Optional<String> refusal =
          StoreFeatures.CURRENT
              .refusal(store.tables(shard))
              .map(reason -> "this server cannot serve shard " + shard + ": " + reason);
      if (refusal.isEmpty()) {
        refusals.remove(shard);
      } else if (refusals.put(shard, refusal.get()) == null) {
        log.error("{}. {}", refusal.get(), StoreFeatures.REMEDY);
      }
    } catch (StorageException e) {
      log.debug("the features of shard {} cannot be read; the last result stays", shard, e);
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
