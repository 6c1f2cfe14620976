package io.escrowmq.storage.jdbc.database;

import static java.util.Objects.requireNonNull;

import io.escrowmq.spi.storage.TimeSource;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens connections outside the pool, to a shard if several servers share the database. The first
 * connection determines the dialect. Thread-safe.
 */
public final class ConnectionFactory {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionFactory.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** After a power failure, a database may report that it is recovering for several minutes. */
  private static final long MAX_RECOVERY_MS = TimeUnit.MINUTES.toMillis(10);

  private final JdbcOptions options;
  private final DatabaseDriver databaseDriver;
  private final Optional<LeasedShard> leasedShard;
  private volatile @Nullable SqlDialect sqlDialect;

  /** Creates a factory for the schema that the URL names. */
  public ConnectionFactory(JdbcOptions options) {
    this(options, Optional.empty());
  }

  private ConnectionFactory(JdbcOptions options, Optional<LeasedShard> leasedShard) {
    this.options = options;
    this.databaseDriver = DatabaseDriver.of(options.url());
    this.leasedShard = leasedShard;
  }

  /** Returns a factory for a shard of the same database. */
  public ConnectionFactory forShard(LeasedShard part) {
    return new ConnectionFactory(options, Optional.of(part));
  }

  public JdbcOptions options() {
    return options;
  }

  public Optional<LeasedShard> leasedShard() {
    return leasedShard;
  }

  /**
   * Whether the database is embedded, so that a lock file in the data directory must exclude other
   * servers.
   */
  public boolean embedded() {
    return databaseDriver.embedded();
  }

  /** Returns the name of a schema, quoted for statements. */
  public String quoted(String schema) {
    return databaseDriver.quoted(schema);
  }

  /** Returns the schema of a connection, or its database on MariaDB; null if it has none. */
  public @Nullable String schema(Handle handle) throws SQLException {
    return databaseDriver.schema(handle.getConnection());
  }

  /**
   * Returns the dialect, querying the database if no connection has done so yet. Throws {@code
   * Unavailable} if the database is unreachable.
   */
  public SqlDialect sqlDialect() {
    SqlDialect known = sqlDialect;
    if (known != null) {
      return known;
    }
    try (Handle handle = openExisting("schema")) {
      return dialectOf(handle);
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the database product could not be determined", e);
    }
  }

  /** Returns the dialect if it is already known, without querying the database. */
  public Optional<SqlDialect> knownDialect() {
    return Optional.ofNullable(sqlDialect);
  }

  /**
   * Verifies that the shard, if there is one, has not been leased to another server since.
   *
   * @throws StoreTakenOverException if it has
   */
  public void requireLease(Handle handle) throws SQLException {
    if (leasedShard.isPresent()) {
      leasedShard.get().require(handle, quoted(leasedShard.get().cluster()));
    }
  }

  /**
   * Connects, and retries while the database refuses connections or accepts them slowly, as it does
   * when it starts together with this server. The timeout is the same as for acquiring the store,
   * and longer if the database reports that it is recovering.
   *
   * @throws SQLException the last failure after the timeout, or a failure that retrying cannot fix
   */
  public Handle await(TimeSource time) throws SQLException {
    long began = time.nanos();
    for (boolean first = true; ; first = false) {
      try {
        return open("schema");
      } catch (SQLException e) {
        long timeoutMs = SqlFailure.isStarting(e) ? MAX_RECOVERY_MS : options.ownTimeoutMs();
        boolean late = time.nanos() - began > TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        if (SqlFailure.of(e) != SqlFailure.LOST || late) {
          throw e;
        }
        if (first) {
          LOG.warn(
              "the database does not accept connections yet, retrying for {} s: {}",
              TimeUnit.MILLISECONDS.toSeconds(timeoutMs),
              SqlFailure.firstLine(e));
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /**
   * Opens a dedicated connection for a role. The database shows the role's name to its
   * administrator.
   */
  public Handle open(String role) throws SQLException {
    return openWith(databaseDriver.properties(options, role));
  }

  /** Opens a connection like {@link #open}, but does not create a missing embedded database. */
  Handle openExisting(String role) throws SQLException {
    Properties properties = databaseDriver.properties(options, role);
    if (databaseDriver.embedded()) {
      properties.setProperty("IFEXISTS", "TRUE");
    }
    return openWith(properties);
  }

  private Handle openWith(Properties properties) throws SQLException {
    properties.putAll(options.url().parameters());
    properties.putAll(databaseDriver.fixedProperties());
    List<String> hosts = databaseDriver.hosts(options.url());
    SQLException last = null;
    for (String host : hosts) {
      try {
        return connect(host, properties, hosts.size() > 1);
      } catch (SQLException | JdbiException e) {
        SQLException failure = SqlFailure.unwrap(e);
        if (last != null) {
          failure.addSuppressed(last);
        }
        last = failure;
      }
    }
    throw requireNonNull(last);
  }

  private Handle connect(String host, Properties properties, boolean oneOfSeveral)
      throws SQLException {
    Handle handle = JdbiFactory.create(() -> DriverManager.getConnection(host, properties)).open();
    try {
      if (oneOfSeveral && !databaseDriver.acceptsWrites(handle)) {
        throw new SQLNonTransientConnectionException(host + " is read-only", "08001");
      }
      if (leasedShard.isPresent()) {
        databaseDriver.setSchema(handle.getConnection(), leasedShard.get().schema());
      }
      dialectOf(handle).prepare(handle);
      return handle;
    } catch (SQLException | RuntimeException e) {
      handle.close();
      throw e;
    }
  }

  private SqlDialect dialectOf(Handle handle) throws SQLException {
    SqlDialect known = sqlDialect;
    if (known == null) {
      known = SerializationFailures.withRetries(() -> databaseDriver.dialect(handle, options));
      sqlDialect = known;
    }
    return known;
  }
}
