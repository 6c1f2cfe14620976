package io.escrowmq.storage.jdbc.database;

import static java.util.Objects.requireNonNull;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.tables.internal.PostgresSessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the primary of a database, and verifies that each connection is still on the primary.
 * A planned switchover ends no session, so a connection can outlive the role of its host. One rule
 * holds for all connections to a database:
 *
 * <ul>
 *   <li>The host must accept writes when the connection is opened, and is checked again before a
 *       use if the last check is a second old, or older than another connection. That connection
 *       may have written to a new primary.
 *   <li>If the database would let a session commit on a read-only host, the host is also checked
 *       before and after each commit.
 *   <li>A failed check or a lost connection starts a new <em>generation</em>. A {@link
 *       ConnectionPool} lends no connection of an earlier generation.
 * </ul>
 *
 * <p>A pooler may lend a connection's session to other clients. A store refuses such a pooler
 * before it changes a session. In an application's database, the connection is then
 * <em>shared</em>: its session stays unchanged, and each transaction gets the settings from {@link
 * #prepareTransaction}.
 *
 * <p>Thread-safe.
 */
public final class PrimaryConnector {

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
  private static final BoundStatement COMMIT = BoundStatement.of("commit");

  private final DatabaseDriver driver;
  private final DriverConnections.Connector connector;
  private final JdbcUrl url;
  private final boolean allowsSharing;

  /** Whether the newest connection is shared; empty before the first one. */
  private volatile Optional<Boolean> lastShared = Optional.empty();

  /** The system clock, because hosts change their roles in real time. */
  private final TimeSource time = TimeSource.system();

  private final AtomicLong generation = new AtomicLong();
  private final Map<Connection, SessionState> sessions =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * The index of the last primary, which is tried first. A former primary that restarts as writable
   * therefore gets no connections, and one that is switched off causes no timeouts.
   */
  private volatile int lastHost;

  private final AtomicLong openedConnections = new AtomicLong();

  /** Used only by the thread that currently uses the connection. */
  private static final class SessionState {
    private final long generation;
    private boolean shared;
    private long checkedNs;
    private long openedAtCheck;
    private @Nullable Boolean bypassesReadOnly;

    private SessionState(long generation) {
      this.generation = generation;
    }
  }

  /** Prepares a new connection. After a failure, the next host is tried. */
  @FunctionalInterface
  public interface SessionSetup<T> {
    T apply(Connection connection) throws SQLException;
  }

  /** Creates a connector for a store. */
  public PrimaryConnector(JdbcUrl url) {
    this(url, false);
  }

  private PrimaryConnector(JdbcUrl url, boolean allowsSharing) {
    this.driver = DatabaseDriver.of(url);
    this.connector = DriverConnections.connector(url);
    this.url = url;
    this.allowsSharing = allowsSharing;
  }

  /** Creates a connector for an application's database. */
  public static PrimaryConnector ofApplication(JdbcUrl url) {
    return new PrimaryConnector(url, true);
  }

  /** Opens an auto-commit connection to the primary, and returns the result of the setup. */
  public <T> T open(Properties given, SessionSetup<T> setup) throws SQLException {
    Properties properties = new Properties();
    properties.putAll(given);
    properties.putAll(driver.fixedProperties());
    List<SQLException> failures = new ArrayList<>();
    List<String> hosts = driver.hosts(url);
    int first = lastHost;
    for (int i = 0; i < hosts.size(); i++) {
      int host = (first + i) % hosts.size();
      try {
        T opened = connect(hosts.get(host), properties, setup);
        lastHost = host;
        return opened;
      } catch (SQLException | JdbiException e) {
        failures.add(SqlFailure.unwrap(e));
      }
    }
    throw mostSpecific(failures);
  }

  /**
   * Chooses the failure to report. Hosts that are off or read-only are normal beside a primary, so
   * their failures must not hide the primary's response.
   */
  static SQLException mostSpecific(List<SQLException> failures) {
    SQLException reported =
        failures.stream()
            .filter(SqlFailure::isRejectedLogin)
            .findFirst()
            .or(() -> failures.stream().filter(SqlFailure::isStarting).findFirst())
            .or(() ->
                failures.stream()
                    .filter(it -> !String.valueOf(it.getSQLState()).startsWith("08"))
                    .findFirst())
            .orElseGet(() -> withAllReasons(failures));
    failures.stream().filter(it -> !it.equals(reported)).forEach(reported::addSuppressed);
    return reported;
  }

  /** Names each host's failure, because any host that has not responded may be the primary. */
  private static SQLException withAllReasons(List<SQLException> failures) {
    SQLException last = failures.getLast();
    List<String> reasons = failures.stream().map(SqlFailure::firstLine).distinct().toList();
    return reasons.size() == 1
        ? last
        : new SQLNonTransientConnectionException(
            String.join("; next host: ", reasons), last.getSQLState(), last.getErrorCode());
  }

  private <T> T connect(String host, Properties properties, SessionSetup<T> setup)
      throws SQLException {
    // Read the generation first, because a switchover can happen while the connection is opened.
    SessionState session = new SessionState(generation());
    Connection connection = connector.open(host, properties);
    try {
      if (!allowsSharing && lastShared.isEmpty()) {
        PoolerCheck.requireSessions(connection, () -> connector.open(host, properties));
      }
      session.shared = allowsSharing && PostgresSessions.isPooled(connection);
      lastShared = Optional.of(session.shared);
      if (session.shared) {
        connection = PostgresSessions.asShared(connection);
      } else {
        driver.overrideDefaults(connection);
      }
      requireWritable(driver.readOnlyReason(connection));
      sessions.put(connection, session);
      openedConnections.incrementAndGet();
      return setup.apply(connection);
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  boolean isShared(Connection connection) throws SQLException {
    return sessionOf(connection).shared;
  }

  /** Call first in each transaction. Does nothing unless the connection is shared. */
  public void prepareTransaction(Connection connection) throws SQLException {
    if (isShared(connection)) {
      PostgresDriver.prepareSharedTransaction(connection, url);
    }
  }

  /** Throws if the connection's host has become read-only. Queries only if a check is due. */
  public void verify(Connection connection) throws SQLException {
    SessionState session = sessionOf(connection);
    long nowNs = time.nanos();
    long opened = openedConnections.get();
    if (opened != session.openedAtCheck || nowNs - session.checkedNs >= CHECK_INTERVAL_NS) {
      check(connection);
      session.checkedNs = nowNs;
      session.openedAtCheck = opened;
    }
  }

  /**
   * Throws if the connection's host has become read-only but would accept this session's commit.
   * Call this method before a commit, and again before relying on the commit: the next primary may
   * lack a commit that was concurrent with the switchover. Also throws if a commit's wait for a
   * synchronous standby was cancelled.
   */
  public void verifyCommit(Connection connection) throws SQLException {
    driver.requireReplicated(connection);
    if (bypassesReadOnly(connection)) {
      check(connection);
    } else {
      requireWritable(driver.reportedReadOnlyReason(connection));
    }
  }

  /**
   * Returns a query that the writer can add to a request, to save the round trip of {@link
   * #verifyCommit}. That method is then needed only if the query selects a row.
   */
  public Optional<BoundStatement> commitCheck(Connection writer, SqlDialect dialect)
      throws SQLException {
    return bypassesReadOnly(writer) ? dialect.readOnlyQuery() : Optional.empty();
  }

  /** Commits the writer's transaction, and verifies afterwards that the host accepts writes. */
  public void commit(Handle writer, SqlDialect dialect) throws SQLException {
    Connection connection = writer.getConnection();
    Optional<BoundStatement> check = commitCheck(connection, dialect);
    if (check.isEmpty()) {
      connection.commit();
    }
    try {
      if (check.isEmpty()
          || dialect.executeTogether(writer, List.of(COMMIT, check.get()))[1] != 0) {
        verifyCommit(connection);
      }
    } catch (SQLException e) {
      // Report an unknown outcome, so that no caller takes this failure for a rollback.
      throw new SQLNonTransientConnectionException(SqlFailure.firstLine(e), "08007", e);
    }
  }

  private boolean bypassesReadOnly(Connection connection) throws SQLException {
    SessionState session = sessionOf(connection);
    if (session.bypassesReadOnly == null) {
      session.bypassesReadOnly = driver.mayBypassReadOnly(connection);
    }
    return session.bypassesReadOnly;
  }

  private void check(Connection connection) throws SQLException {
    if (driver.hasBecomeReadOnly(connection)) {
      invalidate(generationOf(connection));
      requireWritable(driver.readOnlyReason(connection));
    }
  }

  private static void requireWritable(Optional<String> readOnlyReason) throws SQLException {
    if (readOnlyReason.isPresent()) {
      throw new SQLNonTransientConnectionException(
          "the host is read-only (%s), and a replica has stale data: name the primary in the URL"
              .formatted(readOnlyReason.get()),
          "08001");
    }
  }

  /** Returns a number that rises whenever another host may have become the primary. */
  public long generation() {
    return generation.get();
  }

  long generationOf(Connection connection) throws SQLException {
    return sessionOf(connection).generation;
  }

  /** Starts a new generation. */
  public void invalidate() {
    generation.incrementAndGet();
  }

  /** Starts a new generation, unless the generation of a failed connection has already ended. */
  void invalidate(long failedGeneration) {
    generation.compareAndSet(failedGeneration, failedGeneration + 1);
  }

  private SessionState sessionOf(Connection connection) throws SQLException {
    return requireNonNull(sessions.get(connection.unwrap(Connection.class)));
  }
}
