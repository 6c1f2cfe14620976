package io.escrowmq.broker.incarnations;

import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Maintenance.Origin;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records a rewind if the store has appeared in another database, and its continuity is not proved.
 * After the loss of a site, new servers have no other evidence of the lost writes. A clean stop
 * deletes the row of the database, so a planned move is no rewind. Thread-safe.
 */
public final class DatabaseChangeDetector implements BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(DatabaseChangeDetector.class);
  private static final Bytes KEY = Bytes.utf8("database");
  private static final long UPDATE_INTERVAL_MS = 5_000;

  private final Storage storage;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Optional<String> recorded = Optional.empty();

  public DatabaseChangeDetector(Storage storage) {
    this.storage = storage;
  }

  /** Must precede all else that can fail the opening, which gives the server evidence. Blocks. */
  public static void checkAtOpening(Storage storage, TimeSource time) {
    Optional<Origin> unproved = storage.maintenance().origin().filter(it -> !it.continuous());
    if (unproved.isEmpty()
        || read(storage).filter(it -> !it.equals(unproved.get().database())).isEmpty()
        || hasRewindSinceLastOpening(storage)) {
      return;
    }
    LOG.error(
        "the store is in another database than before, its previous owner has not closed it, and"
            + " this server has not seen its last writes. The store is treated as restored; see"
            + " './mq recovery list'");
    StoreWrites.inChunks(
        storage,
        List.copyOf(RewindRows.encode(StoreRewind.atEndOf(storage.log(), 0, time.nowMs()))));
  }

  private static boolean hasRewindSinceLastOpening(Storage storage) {
    long openedMs = ShardHistory.lastOpeningMs(storage.tables());
    return RewindRows.decode(TableScan.all(storage.tables(), RewindRows.TABLE)).stream()
        .anyMatch(it -> it.atMs() > openedMs);
  }

  /** Returns the mutation after which the store may appear in any database. */
  public static Mutation deletion() {
    return new Mutation.Delete(ShardHistory.TABLE, KEY);
  }

  /** Does not wait for the write, without which the next owner is only more careful. */
  @Override
  public void close() {
    if (recorded.isPresent() && closed.compareAndSet(false, true)) {
      var _ = storage.write(WriteBatch.of(deletion()));
    }
  }

  /** The engine follows a failover of its database while the store is open. */
  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    if (storage.maintenance().origin().isPresent()) {
      tasks.nowAndEvery(UPDATE_INTERVAL_MS, "recording the store's database", this::update);
    }
  }

  private void update() {
    Optional<String> current = storage.maintenance().origin().map(Origin::database);
    if (!closed.get() && current.isPresent() && !current.equals(recorded)) {
      if (!current.equals(read(storage))) {
        StoreWrites.atomic(
            storage, new Mutation.Put(ShardHistory.TABLE, KEY, Bytes.utf8(current.get())));
      }
      recorded = current;
    }
  }

  private static Optional<String> read(Storage storage) {
    return storage.tables().get(ShardHistory.TABLE, KEY).map(row -> row.value().asUtf8());
  }
}
