package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Implements retention, verification, statistics and health. */
final class IgniteMaintenance implements Maintenance {

  private static final ReadLimits VERIFIED_PAGE = new ReadLimits(256, 4 << 20);

  private final IgniteCluster cluster;
  private final StoreHealthTracker health;
  private final IgniteRetention retention;
  private final IgniteLog uncachedLog;
  private final Supplier<Map<String, Long>> statistics;
  private final StallLog stalls;

  IgniteMaintenance(
      IgniteCluster cluster,
      StoreHealthTracker health,
      IgniteRetention retention,
      IgniteLog uncachedLog,
      Supplier<Map<String, Long>> statistics,
      StallLog stalls) {
    this.cluster = cluster;
    this.health = health;
    this.retention = retention;
    this.uncachedLog = uncachedLog;
    this.statistics = statistics;
    this.stalls = stalls;
  }

  @Override
  public void retain() {
    retention.retain();
  }

  @Override
  public Registration readBy(QueueReaders readers) {
    return retention.register(readers);
  }

  @Override
  public Optional<RetentionClock> clock() {
    return Optional.of(retention.clock());
  }

  @Override
  public Optional<StallLog> stalls() {
    return Optional.of(stalls);
  }

  /** Does nothing, because Ignite bounds its own recovery time. */
  @Override
  public void checkpoint() {
    uncachedLog.checkOpen();
  }

  /** Reads all messages from Ignite. Each read verifies the checksums. */
  @Override
  public Verification verify() {
    LongSummaryStatistics sizes = new LongSummaryStatistics();
    QueueListing.all(uncachedLog).forEach(queue -> readAll(uncachedLog, queue, sizes));
    return new Verification(sizes.getCount(), sizes.getSum());
  }

  private static void readAll(MessageLog log, QueueId queue, LongSummaryStatistics sizes) {
    QueueBounds bounds = log.bounds(queue);
    long offset = bounds.min();
    while (offset < bounds.max()) {
      try (MessageBatch batch = log.read(queue, offset, VERIFIED_PAGE)) {
        batch.messages().forEach(message -> sizes.accept(message.size()));
        offset = Math.max(batch.bounds().min(), offset + batch.messages().size());
      }
    }
  }

  @Override
  public Map<String, Long> statistics() {
    return statistics.get();
  }

  @Override
  public StorageHealth health() {
    StorageHealth writer = health.health();
    StorageHealth nodes = cluster.health();
    return writer.writable() && nodes.state() != StorageHealth.State.UP ? nodes : writer;
  }
}
