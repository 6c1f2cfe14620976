package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.rocksdb.files.BackgroundScheduler;
import io.escrowmq.storage.commitlog.ReplicaEngine;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Syncs a replica's log in the background, so that no write or checkpoint waits for a large sync.
 * Durability does not depend on these syncs, because the consensus log has every entry since the
 * last checkpoint. Writes start the syncs, so an idle replica costs nothing. Thread-safe.
 */
final class ReplicaSyncScheduler {

  private static final long SYNC_BYTES = 8L << 20;
  private static final long MIN_PAUSE_MS = 200;

  private final ReplicaEngine engine;
  private final BackgroundScheduler scheduler;
  private final AtomicBoolean scheduled = new AtomicBoolean();

  ReplicaSyncScheduler(ReplicaEngine engine, BackgroundScheduler scheduler) {
    this.engine = engine;
    this.scheduler = scheduler;
  }

  /** Starts a sync if enough bytes are unsynced, unless one has just run. Does not block. */
  void onWritten() {
    if (engine.unsyncedBytes() >= SYNC_BYTES && scheduled.compareAndSet(false, true)) {
      scheduler.runAfter(0, this::syncIfDue);
    }
  }

  private void syncIfDue() {
    if (engine.unsyncedBytes() >= SYNC_BYTES && engine.sync()) {
      scheduler.runAfter(MIN_PAUSE_MS, this::syncIfDue);
    } else {
      scheduled.set(false);
    }
  }
}
