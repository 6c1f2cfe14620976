package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.IntakeScope;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import io.escrowmq.spi.storage.engine.Threads;
import io.escrowmq.storage.jdbc.buckets.BucketLimits;
import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.database.Connections;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.Readers;
import io.escrowmq.storage.jdbc.database.Schema;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreTakenOver;
import io.escrowmq.storage.jdbc.intake.IntakeBell;
import io.escrowmq.storage.jdbc.intake.IntakeRows;
import io.escrowmq.storage.jdbc.intake.JdbcStoreIntake;
import io.escrowmq.storage.jdbc.rows.Heads;
import io.escrowmq.storage.jdbc.rows.PreparedBatch;
import io.escrowmq.storage.jdbc.writing.Caretaker;
import io.escrowmq.storage.jdbc.writing.Decisions;
import io.escrowmq.storage.jdbc.writing.DueFloors;
import io.escrowmq.storage.jdbc.writing.Job;
import io.escrowmq.storage.jdbc.writing.JobQueue;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import io.escrowmq.storage.jdbc.writing.Receipts;
import io.escrowmq.storage.jdbc.writing.Retention;
import io.escrowmq.storage.jdbc.writing.StoreClaim;
import io.escrowmq.storage.jdbc.writing.StoreCondition;
import io.escrowmq.storage.jdbc.writing.TailCache;
import io.escrowmq.storage.jdbc.writing.Watchdog;
import io.escrowmq.storage.jdbc.writing.Writer;
import io.escrowmq.storage.jdbc.writing.WriterSession;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the running components of a store, and starts and stops them in the right order.
 */
final class Engine implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Engine.class);
  private static final long OWN_PAUSE_MS = 100;

  private final Connections connections;
  private final @Nullable StoreLock lock;
  private final Readers readers;
  private final OwnerCache cache;
  private final JobQueue jobs;
  private final Receipts receipts;
  private final StoreCondition condition;
  private final Watchdog watchdog;
  private final TimeSource time;
  private final JdbcMaintenance maintenance;
  private final Thread writer;
  private final ScheduledExecutorService caretaker;

  private Engine(
      StorageSettings settings,
      StorageContext context,
      StoreClaim claim,
      @Nullable StoreLock lock,
      OwnerCache cache,
      WriterSession session) {
    this.connections = claim.connections();
    JdbcOptions options = connections.options();
    this.lock = lock;
    this.cache = cache;
    this.jobs = new JobQueue(options);
    this.receipts = new Receipts();
    this.readers = new Readers(connections);
    this.condition = new StoreCondition(session.durability(), session.counters());
    this.time = context.time();
    this.watchdog = new Watchdog(jobs, receipts, condition, time, options.writeDeadlineMs());
    RetentionClock clock =
        new RetentionClock(
            time,
            session.counters().storeMs,
            new JdbcTables(readers, "mq_row"),
            batch -> write(batch, settings.durability()));
    Caretaker careful =
        new Caretaker(
            readers,
            jobs,
            cache.buckets(),
            new Retention(cache, settings.decisionRetention()),
            condition,
            clock);
    this.maintenance = new JdbcMaintenance(readers, cache, jobs, condition, careful);
    Writer.World world = new Writer.World(condition, watchdog, time);
    Writer work = new Writer(claim, session, cache, jobs, receipts, world);
    this.writer = Thread.ofPlatform().daemon().name("jdbc-storage-writer").unstarted(work);
    this.caretaker =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("jdbc-storage-caretaker").factory());
  }

  /**
   * Opens the store. Throws {@code Unavailable} if the store is in use or its database is unreachable.
   */
  static Engine open(StorageSettings settings, StorageContext context, Connections connections) {
    StoreLock lock = connections.embedded() ? StoreLock.take(settings.directory()) : null;
    JdbcOptions options = connections.options();
    OwnerCache cache =
        new OwnerCache(
            new Heads(),
            new TailCache(options.tailCacheBytes()),
            new DueFloors(),
            new Buckets(new BucketLimits(options.bucketBytes(), settings.retention())),
            new Decisions());
    try {
      try (Handle handle = connections.await(context.time())) {
        new Schema(connections, Schema.STORE).prepare(handle);
      }
      StoreClaim claim = new StoreClaim(connections);
      Engine engine = new Engine(settings, context, claim, lock, cache, own(claim, cache));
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

  StoreCondition condition() {
    return condition;
  }

  AssembledStorage.Parts parts() {
    return new AssembledStorage.Parts(
        new JdbcLog(readers, cache, receipts),
        new JdbcEscrow(readers, cache),
        new JdbcTables(readers, "mq_row"),
        new JdbcIndex(readers, cache.heads()),
        maintenance,
        new JdbcSnapshots(connections, cache.buckets(), cache.decisions(), receipts));
  }

  /**
   * Returns the intake table in the store's own database, if the dialect supports one.
   */
  Optional<StoreIntake> intake(IntakeScope scope) {
    if (!connections.dialect().intake().inStore()) {
      return Optional.empty();
    }
    // All shards of a cluster move rows from the same table, each its own part.
    String owner = connections.shard().map(shard -> IntakeRows.ownerIn(shard.cluster())).orElse("");
    IntakeRows rows = new IntakeRows(readers, scope, owner, time);
    return Optional.of(new JdbcStoreIntake(this::submit, rows, new IntakeBell(rows, connections)));
  }

  /** See {@link io.escrowmq.spi.storage.Storage#write}. */
  CompletionStage<WriteReceipt> write(WriteBatch batch, Durability durability) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    try {
      submit(PreparedBatch.of(batch, durability), receipt);
    } catch (StorageException refused) {
      receipt.completeExceptionally(refused);
    }
    return receipt;
  }

  /**
   * Submits a batch to the writer. If this method throws, nothing was written.
   */
  void submit(PreparedBatch batch, CompletableFuture<WriteReceipt> receipt) {
    if (condition.isDown() && !jobs.isClosed()) {
      throw SqlFailure.notWritten(condition.reason());
    }
    jobs.add(new Job.Write(batch, receipt, time.nanos()));
  }

  @Override
  public void close() {
    boolean first = jobs.close();
    Threads.awaitEnd(writer);
    // Clears the interrupt flag, because closing the remaining components may also block.
    boolean interrupted = Thread.interrupted();
    if (first) {
      caretaker.shutdownNow();
      watchdog.close();
      receipts.close();
      condition.close();
      readers.close();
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
    watchdog.start();
    if (retentionIntervalMs > 0) {
      var _ =
          caretaker.scheduleWithFixedDelay(
              this::retain, retentionIntervalMs, retentionIntervalMs, TimeUnit.MILLISECONDS);
    }
  }

  private void retain() {
    try {
      maintenance.retain();
    } catch (StorageException e) {
      LOG.info("the retention failed and will be retried at its next run: {}", e.getMessage());
    }
  }

  /**
   * Acquires ownership of the store, waiting for a limited time for a server that is shutting down. Uses the system clock, which that server's process also follows.
   */
  private static WriterSession own(StoreClaim claim, OwnerCache cache) throws SQLException {
    TimeSource real = TimeSource.system();
    long patienceNs = TimeUnit.MILLISECONDS.toNanos(claim.connections().options().ownTimeoutMs());
    long beganNs = real.nanos();
    while (true) {
      try {
        return WriterSession.open(claim, cache);
      } catch (StoreTakenOver taken) {
        if (real.nanos() - beganNs >= patienceNs) {
          throw StorageException.fatal(
              "the store is open in another server",
              "Stop that server (see the sessions named escrowmq-writer in the database), or choose"
                  + " another schema.",
              taken);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(OWN_PAUSE_MS));
      }
    }
  }
}
