package io.escrowmq.spring.internal.template;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.client.BoundedWait;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.half.HalfMessagePath;
import io.escrowmq.spring.internal.half.JournalDirectory;
import io.escrowmq.spring.internal.outbox.OutboxPath;
import io.escrowmq.spring.internal.outbox.OutboxRelays;
import io.escrowmq.spring.internal.sending.AfterCommitPath;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.JournalTable;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the commit path of an application with a database, checks its tables, and runs its
 * background work. That includes the work that instances in another mode have left in their table.
 * Thread-safe.
 */
final class MessagingTables implements CommitPath {

  private static final Logger log = LoggerFactory.getLogger(MessagingTables.class);

  /** Limits what one stray write costs an application that is meant to run on a replica. */
  private static final Duration REFUSED_WRITE_MEMORY = Duration.ofSeconds(30);

  private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(10);
  private static final long CHECK_WAIT_MS = 1_000;

  private final TransactionMode mode;
  private final ApplicationDatabase database;
  private final boolean keepsSent;
  private final boolean sendsDirectly;
  private final Supplier<HalfMessagePath> halfFactory;
  private final OutboxRelays outbox;
  private final CommitPath selected;
  private final ScheduledExecutorService background =
      new ScheduledThreadPoolExecutor(
          2, DaemonThreads.factory("tables"), new ThreadPoolExecutor.DiscardPolicy());
  private final AtomicBoolean started = new AtomicBoolean();

  /** Null unless the mode is or has been {@code half}. */
  private volatile @Nullable HalfMessagePath half;

  private volatile boolean journalChecked;
  private volatile boolean joined;
  private volatile boolean wasWritable;
  private volatile Optional<String> missingTable = Optional.empty();
  private volatile Optional<String> databaseFailure = Optional.empty();

  MessagingTables(PlainSender plain, OutboxSettings settings, ApplicationDatabase database) {
    this.mode = settings.transactions();
    this.database = database;
    this.keepsSent = mode == TransactionMode.OUTBOX && settings.relay();
    this.sendsDirectly = settings.withoutTransaction() == WithoutTransaction.DIRECT;
    this.halfFactory = () -> new HalfMessagePath(plain.client(), settings, database);
    this.outbox = new OutboxRelays(plain.client(), settings, database);
    this.selected =
        switch (mode) {
          case OUTBOX -> new OutboxPath(database.access(), outbox);
          case HALF -> halfFactory.get();
          case AFTER_COMMIT -> new AfterCommitPath(plain);
        };
    this.half = selected instanceof HalfMessagePath path ? path : null;
    if (mode == TransactionMode.OUTBOX) {
      // The first senders may hold all connections of the pool.
      logFailure(outbox::locateTables);
    }
  }

  @Override
  public Participant join() {
    joined = true;
    startBackgroundWork();
    return selected.join();
  }

  /**
   * Starts the background work. Logs a failure instead of throwing, so that the application starts
   * even if its database is unavailable or lacks tables that only some features need. Only a relay
   * without the table of sent messages is refused.
   */
  void resume() {
    requireSentTable();
    startBackgroundWork();
    checkTables();
    missingTable.ifPresent(it -> log.warn("Transactional messages cannot be sent yet: {}", it));
  }

  void deferRelays() {
    outbox.deferRelays();
  }

  private void requireSentTable() {
    try {
      if (keepsSent && !database.access().hasTable(ApplicationTable.OUTBOX_SENT.tableName())) {
        throw new SetupException(
            "The table escrow_outbox_sent is missing",
            "Create the table with the script of './mq ddl recovery' (docs/reference/spring-tables.md).");
      }
    } catch (SQLException e) {
      log.debug("The table of sent batches cannot be checked; the relay reports the failure", e);
    }
  }

  Optional<String> missingTable() {

    BoundedWait.onNewThread("tables", this::checkTables, CHECK_WAIT_MS);
    return missingTable;
  }

  boolean hasSent() {
    return joined;
  }

  /** A missing table proves nothing while all sends may go directly to a broker. */
  Optional<String> refusal(boolean hasSenders) {
    if (!joined && !hasSenders) {
      return Optional.empty();
    }

    Optional<String> tables = joined || !sendsDirectly ? missingTable : Optional.empty();
    return tables
        .or(() -> databaseFailure)
        .filter(it -> !database.listsTenants())
        .or(() -> mode == TransactionMode.OUTBOX ? outbox.refusal() : Optional.empty());
  }

  private void checkTables() {
    try {
      missingTable =
          database.tenants().isEmpty()
              ? Optional.empty()
              : switch (mode) {
                case OUTBOX -> unlessFound(OutboxRelays.TABLE, OutboxRelays.NO_TABLE);
                case HALF -> unlessFound(JournalTable.NAME, HalfMessagePath.NO_JOURNAL);
                case AFTER_COMMIT -> Optional.empty();
              };
      checkWritable();
      databaseFailure = Optional.empty();
    } catch (IllegalStateException e) {
      databaseFailure = Optional.empty();
      missingTable = Optional.ofNullable(e.getMessage());
    } catch (SQLException e) {
      databaseFailure =
          Optional.of(
              SqlErrors.isReadOnly(e)
                  ? "messages cannot be written: " + e.getMessage()
                  : "the messaging tables cannot be read: " + e.getMessage());
    }
  }

  /** An application that has never been able to write may be meant to run on a replica. */
  private void checkWritable() throws SQLException {
    DatabaseAccess access = database.access();
    if (mode == TransactionMode.AFTER_COMMIT || access.listsTenants() || access.needsTenant()) {
      return;
    }
    if (joined && (wasWritable || access.hasRefusedWriteWithin(REFUSED_WRITE_MEMORY))) {
      access.requireWritable();
      wasWritable = true;
    } else if (!wasWritable && !access.isReadOnly()) {
      wasWritable = true;
    }
  }

  private Optional<String> unlessFound(String table, String problem) throws SQLException {
    return database.access().hasTable(table) ? Optional.empty() : Optional.of(problem);
  }

  long flush(Duration timeout) {
    try {
      return outbox.flush(timeout);
    } catch (SQLException e) {
      throw new IllegalStateException("the unsent rows cannot be counted: " + e.getMessage(), e);
    }
  }

  /** Connects ahead of the first message. If that fails, the first message connects. */
  void connect() {
    try {
      if (selected instanceof HalfMessagePath path) {
        path.connect();
      }
      startBackgroundWork();
    } catch (SQLException | IllegalStateException | SendFailedException e) {
      log.debug("Could not connect in advance; the first message will try again", e);
    }
  }

  List<OutboxRelay> relays() {
    return outbox.relays();
  }

  private void startBackgroundWork() {
    if (!started.get() && started.compareAndSet(false, true)) {
      if (half != null) {
        repeat(half::maintain);
      }
      repeat(() -> {
        outbox.refresh();
        checkJournal();
      });
    }
  }

  /** Answers the check-backs of a journal that an earlier version of the application has used. */
  private void checkJournal() {
    try {
      if (half == null && !journalChecked && JournalDirectory.wasUsed(database.access())) {
        half = halfFactory.get();
        repeat(half::maintain);
      }
      journalChecked = true;
    } catch (SQLException e) {
      log.debug("The journal cannot be read; the next check follows shortly", e);
    }
  }

  private void repeat(Runnable task) {
    Future<?> _ =
        background.scheduleWithFixedDelay(
            () -> logFailure(task), 0, DISCOVERY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void logFailure(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) { // includes any exception of the application's EscrowTenants
      if (!background.isShutdown()) {
        log.warn("The check of the messaging tables has failed, and will be repeated", e);
      }
    }
  }

  /** Stops the background work without an interrupt, which would close an embedded database. */
  void close() {
    background.shutdown();
    if (started.get()) {
      // A short job may end before the background work has started the relays.
      logFailure(outbox::startRelays);
    }
    outbox.close();
    if (half != null) {
      half.unregister();
    }
  }
}
