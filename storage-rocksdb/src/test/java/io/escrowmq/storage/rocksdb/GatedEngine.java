package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The RocksDB engine with a gate between its committer and the database, which can pause or fail
 * writes.
 */
final class GatedEngine implements EngineUnderTest {

  private static final int NEVER = Integer.MAX_VALUE;

  private final Semaphore permits = new Semaphore(0);
  private final AtomicInteger groups = new AtomicInteger();
  private volatile RocksDbDatabase database;
  private volatile boolean isClosed;
  private volatile int failsFrom = NEVER;
  private volatile Status.SubCode reason = Status.SubCode.None;

  /** Makes group commits wait until {@link #open()}. */
  void close() {
    permits.drainPermits();
    isClosed = true;
  }

  /** Lets all group commits pass. */
  void open() {
    isClosed = false;
    permits.release(Integer.MAX_VALUE / 2);
  }

  /** Whether a group commit is waiting at the closed gate. */
  boolean isSomebodyWaiting() {
    return permits.hasQueuedThreads();
  }

  /** The synced writes since the store was opened, as RocksDB itself counts them. */
  long syncedWrites() throws RocksDBException {
    return database.syncedWrites();
  }

  /** Groups written so far. */
  int groups() {
    return groups.get();
  }

  /** After this many more groups every write fails. */
  void failAfter(int more, Status.SubCode why) {
    reason = why;
    failsFrom = groups.get() + more;
  }

  /** Lets writes succeed again. An engine that has failed must nevertheless stay read-only. */
  void heal() {
    failsFrom = NEVER;
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public StorageProvider provider() {
    return new StorageProvider() {
      @Override
      public String id() {
        return RocksDbStorageProvider.ID;
      }

      @Override
      public Storage open(StorageSettings settings, StorageContext context) {
        return RocksDbStorage.open(
            settings,
            context,
            sink -> {
              database = (RocksDbDatabase) sink;
              return (batch, sync) -> {
                pass();
                sink.write(batch, sync);
              };
            });
      }
    };
  }

  @Override
  public Map<String, String> options(Path directory) {
    return new RocksDbEngine().options(directory);
  }

  private void pass() throws RocksDBException {
    if (isClosed) {
      permits.acquireUninterruptibly();
    }
    if (groups.getAndIncrement() >= failsFrom) {
      throw new RocksDBException(
          "injected", new Status(Status.Code.IOError, reason, "injected failure"));
    }
  }
}
