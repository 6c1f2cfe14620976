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
 * one finds out the dialect. Thread-safe.
 */
public final class Connections {

  private static final Logger LOG = LoggerFactory.getLogger(Connections.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** After a power cut a database may recover for minutes, and says so. */
  private static final long LONGEST_RECOVERY_MS = TimeUnit.MINUTES.toMillis(10);

  private final JdbcOptions options;
  private final Driver driver;
  private final Optional<Shard> shard;
  private volatile @Nullable Dialect dialect;

  /** To the schema that the URL names. */
  public Connections(JdbcOptions options) {
    this(options, Optional.empty());
  }

  private Connections(JdbcOptions options, Optional<Shard> shard) {
    this.options = options;
    this.driver = Driver.of(options.url());
    this.shard = shard;
  }

  /** To a shard of the same database. */
  public Connections to(Shard part) {
    return new Connections(options, Optional.of(part));
  }

  public JdbcOptions options() {
    return options;
  }

  public Optional<Shard> shard() {
    return shard;
  }

  /** True if a lock file in the data directory has to keep other servers away. */
  public boolean embedded() {
    return driver.embedded();
  }

  /** The name of a schema as it goes into statements. */
  public String quoted(String schema) {
    return driver.quoted(schema);
  }

  /** The schema of a connection, on MariaDB its database; null if it has none. */
  public @Nullable String schema(Handle handle) throws SQLException {
    return driver.schema(handle.getConnection());
  }

  /** Asks the database if no connection has yet; throws {@code Unavailable} if it is away then. */
  public Dialect dialect() {
    Dialect known = dialect;
    if (known != null) {
      return known;
    }
    try (Handle handle = openExisting("schema")) {
      return dialectOf(handle);
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the database did not say what it is", e);
    }
  }

  /** Without asking the database. */
  public Optional<Dialect> knownDialect() {
    return Optional.ofNullable(dialect);
  }

  /**
   * Makes sure that the shard, if there is one, was given to nobody else since.
   *
   * @throws StoreTakenOver if it was
   */
  public void requireLease(Handle handle) throws SQLException {
    if (shard.isPresent()) {
      shard.get().require(handle, quoted(shard.get().cluster()));
    }
  }

  /**
   * Connects, and waits for a database that refuses connections or is slow to take them, as one
   * does that starts together with this server, as long as for another server to give the store up;
   * longer for one that says that it recovers.
   *
   * @throws SQLException the last one if it took too long, or what waiting does not change
   */
  public Handle await(TimeSource time) throws SQLException {
    long began = time.nanos();
    for (boolean first = true; ; first = false) {
      try {
        return open("schema");
      } catch (SQLException e) {
        long patienceMs = SqlFailure.isStarting(e) ? LONGEST_RECOVERY_MS : options.ownTimeoutMs();
        boolean late = time.nanos() - began > TimeUnit.MILLISECONDS.toNanos(patienceMs);
        if (SqlFailure.of(e) != SqlFailure.LOST || late) {
          throw e;
        }
        if (first) {
          LOG.warn(
              "the database does not take connections yet, trying on for {} s: {}",
              TimeUnit.MILLISECONDS.toSeconds(patienceMs),
              SqlFailure.firstLine(e));
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** A connection of its own for a role, which the database shows to its administrator. */
  public Handle open(String role) throws SQLException {
    return openWith(driver.properties(options, role));
  }

  /** The same, but an embedded database that is not there is not created. */
  Handle openExisting(String role) throws SQLException {
    Properties properties = driver.properties(options, role);
    if (driver.embedded()) {
      properties.setProperty("IFEXISTS", "TRUE");
    }
    return openWith(properties);
  }

  private Handle openWith(Properties properties) throws SQLException {
    properties.putAll(options.url().parameters());
    properties.putAll(driver.fixedProperties());
    List<String> hosts = driver.hosts(options.url());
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
      if (oneOfSeveral && !driver.takesWrites(handle)) {
        throw new SQLNonTransientConnectionException(host + " is read-only", "08001");
      }
      if (shard.isPresent()) {
        driver.setSchema(handle.getConnection(), shard.get().schema());
      }
      dialectOf(handle).prepare(handle);
      return handle;
    } catch (SQLException | RuntimeException e) {
      handle.close();
      throw e;
    }
  }

  private Dialect dialectOf(Handle handle) throws SQLException {
    Dialect known = dialect;
    if (known == null) {
      known = SerializationFailures.repeated(() -> driver.dialect(handle, options));
      dialect = known;
    }
    return known;
  }
}
