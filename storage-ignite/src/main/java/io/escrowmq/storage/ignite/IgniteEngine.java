package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.StoreStatistics;
import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.database.store.history.LastCommitFile;
import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.WriteDeadlineWatchdog;
import io.escrowmq.database.store.writing.WriteFailures;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import io.escrowmq.spi.storage.engine.Threads;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the running components of a store, and starts and stops them in the right order. */
final class IgniteEngine implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(IgniteEngine.class);

  private final IgniteCluster cluster;
  private final Durability durability;
  private final StoreReader reader;
  private final RewindDetector rewinds;
  private final JobQueue jobs;
  private final ReceiptDispatcher receipts = new ReceiptDispatcher();
  private final StoreHealthTracker health;
  private final WriteDeadlineWatchdog watchdog;
  private final AssembledStorage.Parts parts;
  private final Thread writer;

  /** Has two threads, so that a long retention run does not delay the {@link LastCommitFile}. */
  private final ScheduledExecutorService background =
      Executors.newScheduledThreadPool(
          2, Thread.ofPlatform().daemon().name("ignite-storage-maintenance").factory());

  /**
   * The conditions under which a server takes a store. Each check refuses by throwing.
   *
   * @param observed the last commit that this server saw another server make
   */
  record Claim(Consumer<StoreRow> ownerCheck, Runnable leaseCheck, CommitMark observed) {}

  /** Takes the store, and starts its threads. */
  IgniteEngine(
      IgniteCluster cluster,
      IgniteOptions options,
      StorageSettings settings,
      TimeSource time,
      Claim claim) {
    this.cluster = cluster;
    this.durability = settings.durability();
    LockingQueries queries = new LockingQueries(cluster.connection());
    this.reader = new StoreReader(cluster.connection(), options.store(), queries);
    StoreCaches caches = new StoreCaches(options.tailCacheBytes(), new StoredDecisions());
    LastCommitFile file =
        new LastCommitFile(settings.directory(), options.schema() + "." + options.store());
    this.rewinds = new RewindDetector(file, claim.observed, caches.heads(), time);
    RedoLog redoLog = new RedoLog(cluster.connection(), options.store());
    StoreSession session = new StoreSession(cluster.connection(), reader, queries, redoLog);
    GroupCommitter committer =
        new GroupCommitter(session, reader, caches, rewinds, claim.leaseCheck);
    committer.open(claim.ownerCheck);

    this.jobs = new JobQueue(options.limits());
    this.health = new StoreHealthTracker(cluster.durability(), session.committed().counters());
    this.watchdog =
        new WriteDeadlineWatchdog(jobs, receipts, health, time, options.writeDeadlineMs());
    StallLog stalls = new StallLog(time::nanos);
    Tables tables = new IgniteTables(reader, false);
    RetentionClock clock = new RetentionClock(time, health.counters().storeMs, tables, this::write);
    IgniteSnapshots snapshots = new IgniteSnapshots(reader, caches.decisions(), receipts);
    Maintenance maintenance =
        new IgniteMaintenance(
            cluster,
            health,
            new IgniteRetention(reader, caches, jobs, health, settings, clock, redoLog),
            new IgniteLog(reader, caches.withoutTail(), receipts, health::health),
            () -> StoreStatistics.of(health.counters(), caches.heads(), caches.tail(), jobs),
            stalls);
    this.parts =
        new AssembledStorage.Parts(
            new IgniteLog(reader, caches, receipts, health::health),
            new IgniteEscrow(reader, caches),
            tables,
            new IgniteIndex(reader, caches),
            maintenance,
            snapshots);
    this.writer =
        Thread.ofPlatform()
            .daemon()
            .name("ignite-storage-writer")
            .start(
                new IgniteWriter(
                    session, committer, jobs, receipts, health, watchdog, stalls, time));
    startTimers(options.retentionIntervalMs());
  }

  private void startTimers(long retentionIntervalMs) {
    watchdog.start();
    var _ = background.scheduleWithFixedDelay(rewinds::save, 1, 1, TimeUnit.SECONDS);
    if (retentionIntervalMs > 0) {
      var _ =
          background.scheduleWithFixedDelay(
              this::retain, retentionIntervalMs, retentionIntervalMs, TimeUnit.MILLISECONDS);
    }
  }

  private void retain() {
    try {
      parts.maintenance().retain();
    } catch (StorageException e) {
      LOG.info("the retention run failed and will be repeated: {}", e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("the retention run failed and will be repeated", e);
    }
  }

  AssembledStorage.Parts parts() {
    return parts;
  }

  Set<Mishap> survives(Durability level) {
    return cluster.durability().survives(level);
  }

  CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return watchdog.submit(() -> {
      StorageHealth settings = cluster.health();
      if (!settings.writable()) {
        throw WriteFailures.notWritten(settings.reason());
      }
      return PreparedBatch.of(batch, durability);
    });
  }

  @Override
  public void close() {
    boolean first = jobs.close();
    Threads.awaitEnd(writer);
    if (first) {
      // An interrupt would drop the pending receipts.
      boolean interrupted = Thread.interrupted();
      rewinds.save();
      background.shutdownNow();
      watchdog.close();
      receipts.close();
      health.close();
      reader.close();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
