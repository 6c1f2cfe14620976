package io.escrowmq.archive;

import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.SchemaChange;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Wraps an engine's {@link Maintenance}, so that retention waits for uploads, and statistics and
 * health include the archive.
 */
record ArchivedMaintenance(
    ArchiveContext context, Maintenance engine, ArchiveWorker worker, ToldReaders brokerReaders)
    implements Maintenance {

  @Override
  public Registration readBy(QueueReaders readers) {
    Registration forRetention = engine.readBy(new ArchiveQueueReaders(context, worker, readers));
    Registration forExpiry = brokerReaders.register(readers);
    return () -> {
      forRetention.close();
      forExpiry.close();
    };
  }

  @Override
  public StorageUsage usage() {
    return engine.usage();
  }

  @Override
  public Map<String, Long> statistics() {
    Map<String, Long> statistics = new HashMap<>(engine.statistics());
    context.monitor().addTo(statistics);
    return statistics;
  }

  @Override
  public StorageHealth health() {
    StorageHealth local = engine.health();
    if (local.state() != StorageHealth.State.UP) {
      return local;
    }
    return context.monitor().problems().stream()
        // A legal hold can last for years, and affects no client.
        .filter(it -> it.kind() != ArchiveProblem.Kind.UNDELETABLE)
        .findFirst()
        .map(it -> new StorageHealth(StorageHealth.State.DEGRADED, it.detail(), it.remedy()))
        .orElse(local);
  }

  @Override
  public Optional<SchemaChange> pendingSchemaChange() {
    return engine.pendingSchemaChange();
  }

  @Override
  public Optional<Origin> origin() {
    return engine.origin();
  }

  @Override
  public void retain() {
    engine.retain();
  }

  @Override
  public Optional<RetentionClock> clock() {
    return engine.clock();
  }

  @Override
  public Optional<StallLog> stalls() {
    return engine.stalls();
  }

  @Override
  public void checkpoint() {
    engine.checkpoint();
  }

  @Override
  public Verification verify() {
    return engine.verify();
  }
}
