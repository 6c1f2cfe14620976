package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.SchemaChange;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the indexes of an open store up to date in the background, or reports the statements if
 * the server cannot run them. Thread-safe.
 */
public final class IndexUpgrader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexUpgrader.class);

  /**
   * Lets one session of the database build at a time; the key spells "EMQ3". The session of a
   * stopped server keeps the lock until its build ends, so the next owner does not take the
   * unfinished index for a failed one.
   */
  private static final String TRY_LOCK = "select pg_try_advisory_lock(" + 0x454D5133 + ", 0)";

  /** A build takes as long as the table's size and the oldest snapshot require. */
  private static final String TIMEOUTS =
      "select set_config(name, case name when 'idle_session_timeout' then '60000' else '0' end, false) from pg_settings"
          + " where name in ('idle_session_timeout', 'statement_timeout', 'lock_timeout', 'transaction_timeout')";

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(2_000, 600_000);

  /** A lock timeout or a failover is reported only after this many consecutive failures. */
  private static final int MAX_UNREPORTED_FAILURES = 5;

  private final ReaderPool readerPool;
  private final ConnectionFactory connectionFactory;
  private final TimeSource time;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("jdbc-storage-indexes").factory());

  /** Null until the catalog has been read. */
  private volatile @Nullable PostgresIndexes indexes;

  /** Why the server does not run the statements; empty while it does. */
  private volatile String obstacle = "";

  private volatile @Nullable Connection building;
  private int failures;
  private long retryAtNs;

  public IndexUpgrader(ReaderPool readerPool, TimeSource time) {
    this.readerPool = readerPool;
    this.connectionFactory = readerPool.connectionFactory();
    this.time = time;
    this.retryAtNs = time.nanos();
  }

  public void start() {
    if (connectionFactory.dialect() instanceof PostgresDialect) {
      var _ =
          executor.scheduleWithFixedDelay(
              this::poll, 0, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  /** Reads the state of the indexes from the database. */
  public synchronized PostgresIndexes refresh() {
    PostgresIndexes found =
        connectionFactory.dialect() instanceof PostgresDialect
            ? readerPool.read(PostgresIndexes::read)
            : PostgresIndexes.CURRENT;
    indexes = found;
    return found;
  }

  /** Returns the statements that an administrator must run. Does not query the database. */
  public Optional<SchemaChange> pendingChange() {
    PostgresIndexes known = indexes;
    String reason = obstacle;
    if (known == null || known.statements().isEmpty() || reason.isEmpty()) {
      return Optional.empty();
    }
    JdbcOptions options = connectionFactory.options();
    String where =
        options.isHome() ? "" : "the shard is in the database " + options.name() + ", and ";
    return Optional.of(new SchemaChange(where + reason, known.statements()));
  }

  /**
   * Returns the statements that the server runs itself. It converts no store without retention,
   * such as the source of a copy, which must stay usable for its own release.
   */
  private List<String> automaticStatements(PostgresIndexes known) {
    boolean converts = connectionFactory.options().retentionIntervalMs() > 0;
    return converts ? known.statements() : known.compatibleStatements();
  }

  private void poll() {
    PostgresIndexes known = indexes;
    try {
      if (known == null || !known.statements().isEmpty()) {
        known = refresh();
      }
      if (known.statements().isEmpty()) {
        obstacle = "";
        failures = 0;
      } else if (connectionFactory.options().schema() == JdbcOptions.SchemaPolicy.VALIDATE) {
        report("escrowmq.storage.jdbc.schema is validate");
      } else if (automaticStatements(known).isEmpty()) {
        report("the store was opened without retention");
      } else if (time.nanos() - retryAtNs >= 0) {
        upgrade();
      }
    } catch (SQLException | JdbiException e) {
      onFailure(e);
    } catch (StorageException e) {
      LOG.debug("the indexes could not be checked; the store's health has the cause", e);
    }
  }

  private void upgrade() throws SQLException {
    try (Handle handle = connectionFactory.open("indexes")) {
      building = handle.getConnection();
      handle.execute(TIMEOUTS);
      if (executor.isShutdown() || !handle.select(TRY_LOCK).mapTo(boolean.class).one()) {
        return;
      }
      handle.getConnection().setNetworkTimeout(Runnable::run, 0);
      for (String statement : automaticStatements(refresh())) {
        LOG.info("updating the store's indexes while sends continue: {}", statement);
        handle.execute(statement);
      }
    } finally {
      building = null;
    }
    if (refresh().statements().isEmpty()) {
      LOG.info("the store's indexes are up to date");
    }
  }

  private void onFailure(Exception failure) {
    if (executor.isShutdown()) {
      return;
    }
    failures++;
    SqlFailure kind = SqlFailure.of(failure);
    // A table is missing if retention has just dropped its bucket.
    boolean temporary =
        kind == SqlFailure.RETRY
            || kind == SqlFailure.LOST
            || SqlFailure.isMissingTable(SqlFailure.unwrap(failure));
    retryAtNs = time.nanos() + BACKOFF.delay(failures, time.nanos()).toNanos();
    if (temporary && failures <= MAX_UNREPORTED_FAILURES) {
      LOG.info("the update of the indexes will be retried: {}", SqlFailure.firstLine(failure));
    } else {
      report("the server's attempt failed with " + SqlFailure.firstLine(failure));
    }
  }

  private void report(String reason) {
    if (!reason.equals(obstacle)) {
      obstacle = reason;
      pendingChange().ifPresent(change -> LOG.warn("{}", change.describe()));
    }
  }

  /** Returns at once. The database finishes a running build by itself. */
  @Override
  public void close() {
    executor.shutdown();
    Connection connection = building;
    if (connection != null) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException e) {
        LOG.debug("the connection of an index build could not be closed", e);
      }
    }
  }
}
