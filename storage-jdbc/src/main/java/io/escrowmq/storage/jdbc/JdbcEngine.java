package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.database.store.history.LastCommitFile;
import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.DueTimeLowerBounds;
import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.TailCache;
import io.escrowmq.database.store.writing.WriteDeadlineWatchdog;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import io.escrowmq.spi.storage.engine.Threads;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.jdbc.buckets.BucketLimits;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.IndexUpgrader;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.placement.ShardLayoutCheck;
import io.escrowmq.storage.jdbc.writing.DeletedRowVersions;
import io.escrowmq.storage.jdbc.writing.ExpiredRowCleaner;
import io.escrowmq.storage.jdbc.writing.GroupCommitWriter;
import io.escrowmq.storage.jdbc.writing.HoldCountCache;
import io.escrowmq.storage.jdbc.writing.JdbcRetentionTask;
import io.escrowmq.storage.jdbc.writing.OriginTracker;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import io.escrowmq.storage.jdbc.writing.RetentionDeleter;
import io.escrowmq.storage.jdbc.writing.RowQueries;
import io.escrowmq.storage.jdbc.writing.StoreOwnershipGuard;
import io.escrowmq.storage.jdbc.writing.WriterSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the running components of a store, and starts and stops them in the right order. */
final class JdbcEngine implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(JdbcEngine.class);
  private static final long OWNERSHIP_RETRY_MS = 100;
  private static final long SAVE_INTERVAL_MS = 1_000;

  private final StoreOwnershipGuard ownership;
  private final @Nullable StoreLock lock;
  private final ReaderPool readerPool;
  private final OwnerCache cache;
  private final JobQueue jobs;
  private final ReceiptDispatcher receiptDispatcher;
  private final StoreHealthTracker healthTracker;
  private final WriteDeadlineWatchdog watchdog;
  private final TimeSource time;
  private final JdbcMaintenance maintenance;
  private final Thread writer;
  private final ScheduledExecutorService maintenanceExecutor;

  private JdbcEngine(
      StorageSettings settings,
      StorageContext context,
      StoreOwnershipGuard ownership,
      @Nullable StoreLock lock,
      OwnerCache cache,
      WriterSession session) {
    this.ownership = ownership;
    JdbcOptions options = ownership.connectionFactory().options();
    this.lock = lock;
    this.cache = cache;
    this.jobs =
        new JobQueue(
            new JobQueue.Limits(options.groupRows(), options.groupBytes(), options.pendingBytes()));
    this.receiptDispatcher = new ReceiptDispatcher();
    this.readerPool = new ReaderPool(ownership.connectionFactory());
    this.healthTracker = new StoreHealthTracker(session.durability(), session.counters());
    this.time = context.time();
    this.watchdog =
        new WriteDeadlineWatchdog(
            jobs, receiptDispatcher, healthTracker, time, options.writeDeadlineMs());
    RetentionClock clock =
        new RetentionClock(
            time,
            session.counters().storeMs,
            tables(readerPool, cache),
            batch -> write(batch, settings.durability()));
    IndexUpgrader indexUpgrader = new IndexUpgrader(readerPool, time);
    JdbcRetentionTask retentionTask =
        new JdbcRetentionTask(
            readerPool,
            jobs,
            tables(readerPool, cache),
            new RetentionDeleter(cache, settings.decisionRetention(), options.groupBytes()),
            healthTracker,
            clock,
            new ExpiredRowCleaner(readerPool, cache.bucketRegistry(), indexUpgrader));
    StallLog stalls = new StallLog(time::nanos);
    this.maintenance =
        new JdbcMaintenance(
            readerPool,
            cache,
            jobs,
            healthTracker,
            retentionTask,
            indexUpgrader,
            stalls,
            ownership.originTracker());
    GroupCommitWriter.WriterDependencies writerContext =
        new GroupCommitWriter.WriterDependencies(healthTracker, watchdog, stalls, time);
    GroupCommitWriter work =
        new GroupCommitWriter(ownership, session, cache, jobs, receiptDispatcher, writerContext);
    this.writer = Thread.ofPlatform().daemon().name("jdbc-storage-writer").unstarted(work);
    // Use two threads, so that a long retention run does not delay writing the LastCommitFile.
    this.maintenanceExecutor =
        Executors.newScheduledThreadPool(
            2, Thread.ofPlatform().daemon().name("jdbc-storage-caretaker").factory());
  }

  /**
   * Opens the store. Throws {@code Unavailable} if the store is in use or its database is
   * unreachable.
   *
   * @param observed the last commit that this server saw another server make
   */
  static JdbcEngine open(
      StorageSettings settings,
      StorageContext context,
      ConnectionFactory connectionFactory,
      CommitMark observed,
      boolean sawPreviousOwner) {
    StoreLock lock = connectionFactory.embedded() ? StoreLock.take(settings.directory()) : null;
    JdbcOptions options = connectionFactory.options();
    OwnerCache cache =
        new OwnerCache(
            new QueueHeadCache(),
            new TailCache(options.tailCacheBytes()),
            new DueTimeLowerBounds(),
            new HoldCountCache(),
            new DeletedRowVersions(),
            new BucketRegistry(new BucketLimits(options.bucketBytes(), settings.retention())),
            new StoredDecisions());
    try {
      LastCommitFile file;
      try (Handle handle = connectionFactory.await(context.time())) {
        new SchemaManager(connectionFactory, SchemaManager.STORE).prepare(handle);
        if (connectionFactory.shard().isEmpty() && !connectionFactory.embedded()) {
          new ShardLayoutCheck(connectionFactory, handle).requireNoHiddenShards();
        }
        String store = handle.getConnection().getCatalog() + "." + connectionFactory.schema(handle);
        file = new LastCommitFile(settings.directory(), store);
      }
      StoreOwnershipGuard ownership =
          new StoreOwnershipGuard(
              connectionFactory,
              new RewindDetector(file, observed, cache.queueHeadCache(), context.time()),
              new OriginTracker(sawPreviousOwner));
      JdbcEngine engine =
          new JdbcEngine(
              settings, context, ownership, lock, cache, acquireOwnership(ownership, cache));
      engine.start(options.retentionIntervalMs());
      return engine;
    } catch (SQLException | RuntimeException e) {
      if (lock != null) {
        lock.close();
      }
      throw e instanceof RuntimeException unchecked && !(e instanceof JdbiException)
          ? unchecked
          : SqlFailure.unavailable("the database cannot be opened", e);
    }
  }

  private static JdbcTables tables(ReaderPool readers, OwnerCache cache) {
    return new JdbcTables(
        readers,
        new RowQueries(readers.connectionFactory().dialect(), "mq_row", cache.deletedRows()));
  }

  StoreHealthTracker healthTracker() {
    return healthTracker;
  }

  AssembledStorage.Parts parts() {
    return new AssembledStorage.Parts(
        new JdbcLog(readerPool, cache, receiptDispatcher, healthTracker::health),
        new JdbcEscrow(readerPool, cache, ownership.connectionFactory().dialect()),
        tables(readerPool, cache),
        new JdbcIndex(readerPool, cache.queueHeadCache()),
        maintenance,
        new JdbcSnapshots(
            ownership.connectionFactory(),
            cache.bucketRegistry(),
            cache.decisions(),
            receiptDispatcher));
  }

  /** See {@link io.escrowmq.spi.storage.Storage#write}. */
  CompletionStage<WriteReceipt> write(WriteBatch batch, Durability durability) {
    return watchdog.submit(() -> PreparedBatch.of(batch, durability));
  }

  @Override
  public void close() {
    boolean first = jobs.close();
    Threads.awaitEnd(writer);
    // Clears the interrupt flag, because closing the remaining components may also block.
    boolean interrupted = Thread.interrupted();
    if (first) {
      ownership.rewindDetector().save();
      maintenanceExecutor.shutdownNow();
      maintenance.indexUpgrader().close();
      watchdog.close();
      receiptDispatcher.close();
      healthTracker.close();
      readerPool.close();
      if (lock != null) {
        lock.close();
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void start(long retentionIntervalMs) {
    writer.start();
    maintenance.indexUpgrader().start();
    watchdog.start();
    var _ =
        maintenanceExecutor.scheduleWithFixedDelay(
            ownership.rewindDetector()::save,
            SAVE_INTERVAL_MS,
            SAVE_INTERVAL_MS,
            TimeUnit.MILLISECONDS);
    if (retentionIntervalMs > 0) {
      var _ =
          maintenanceExecutor.scheduleWithFixedDelay(
              this::retain, retentionIntervalMs, retentionIntervalMs, TimeUnit.MILLISECONDS);
    }
  }

  private void retain() {
    try {
      maintenance.retain();
    } catch (StorageException e) {
      LOG.info(
          "the retention run failed and will be retried at the next interval: {}", e.getMessage());
    }
  }

  /**
   * Acquires ownership of the store, and waits for a limited time if another server is still
   * shutting down. The timeout uses the system clock, not the store's time source, because the
   * other process runs in real time.
   */
  private static WriterSession acquireOwnership(StoreOwnershipGuard ownership, OwnerCache cache)
      throws SQLException {
    TimeSource real = TimeSource.system();
    long timeoutNs =
        TimeUnit.MILLISECONDS.toNanos(ownership.connectionFactory().options().ownTimeoutMs());
    long beganNs = real.nanos();
    while (true) {
      try {
        return WriterSession.open(ownership, cache);
      } catch (StoreTakenOverException taken) {
        if (real.nanos() - beganNs >= timeoutNs) {
          throw StorageException.fatal(
              "the store is open in another server",
              "Stop that server (see the sessions named escrowmq-writer in the database), or choose"
                  + " another schema.",
              taken);
        }
        real.sleep(Duration.ofMillis(OWNERSHIP_RETRY_MS));
      }
    }
  }
}
