package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleCallback;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A database connection for the storage check's own SQL statements, configured like the jdbc
 * engine's write connection. Statements are retried after a deadlock, a serialization failure or a
 * lost connection. Thread-safe.
 */
final class CheckSqlSession implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(CheckSqlSession.class);

  /** The network timeout. A distributed database may take a long time to drop a table. */
  private static final int NETWORK_TIMEOUT_MS = 120_000;

  private static final long RETRY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(20);
  private static final Duration PAUSE = Duration.ofMillis(50);

  /** MariaDB's error codes: no access to the database, wrong password, no access to a table. */
  private static final Set<Integer> DENIED_CODES = Set.of(1044, 1045, 1142);

  private static final int UNKNOWN_DATABASE_CODE = 1049;

  private final CheckTarget target;
  private final ConnectionFactory connections;
  private final TimeSource time;
  private @Nullable Handle handle;

  private CheckSqlSession(CheckTarget target, ConnectionFactory connections, TimeSource time) {
    this.target = target;
    this.connections = connections;
    this.time = time;
  }

  /**
   * Connects, without waiting for an unavailable database.
   *
   * @throws CliException if the database is unreachable, or the engine does not support it
   */
  static CheckSqlSession connect(CheckTarget target, TimeSource time) {
    ConnectionFactory connections = new ConnectionFactory(target.options());
    try (Handle first = connections.open("check")) {
      connections.dialect().requireSupported(first);
    } catch (SQLException | JdbiException e) {
      throw unreachable(target, SqlFailure.unwrap(e));
    } catch (StorageException e) {
      throw new CliException(ExitCode.FAILED, String.valueOf(e.getMessage()), e.remedy(), e);
    }
    return new CheckSqlSession(target, connections, time);
  }

  private static CliException unreachable(CheckTarget target, SQLException e) {
    String message =
        "cannot connect to " + target + ": " + target.maskSecrets(SqlFailure.firstLine(e));
    if ("3D000".equals(e.getSQLState()) || e.getErrorCode() == UNKNOWN_DATABASE_CODE) {
      return new CliException(
          ExitCode.NOT_FOUND, message, "Create the database, or correct its name in --url.", e);
    }
    // PostgreSQL's driver reports 08004 if the server requests a password and none is configured.
    if (isDenied(e) || (!target.isMariaDb() && "08004".equals(e.getSQLState()))) {
      return new CliException(
          ExitCode.NO_PERMISSION,
          message,
          "Check --user and --password-file, that the database exists, and that this user"
              + " may connect to it from this machine.",
          e);
    }
    return new CliException(
        ExitCode.NO_CONNECTION,
        message,
        "Check the host and port, and that the database accepts writes.",
        e);
  }

  private static boolean isDenied(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return state.startsWith("28")
        || state.equals("42501")
        || DENIED_CODES.contains(e.getErrorCode());
  }

  /** Returns an additional session, for another thread. */
  CheckSqlSession another() {
    return new CheckSqlSession(target, connections, time);
  }

  CheckTarget target() {
    return target;
  }

  TimeSource time() {
    return time;
  }

  /** Returns the name of the engine's dialect for this database. */
  String dialect() {
    return connections.dialect().vendor();
  }

  /** Executes a single statement, such as DDL. */
  void execute(String statement) {
    int _ = run(statement, session -> session.execute(statement));
  }

  /**
   * Creates a table. On MariaDB and MySQL the table uses InnoDB, because Galera replicates only
   * InnoDB tables.
   */
  void create(String table, String columns) {
    execute(
        "create table "
            + table
            + " ("
            + columns
            + ")"
            + (target.isMariaDb() ? " engine = InnoDB" : ""));
  }

  /** Like {@link #run}, but in one transaction. */
  <T> T inTransaction(String purpose, HandleCallback<T, SQLException> work) {
    return run(purpose, session -> session.inTransaction(work));
  }

  /**
   * Executes statements in auto-commit mode.
   *
   * @param purpose their purpose, worded to follow "the database failed to"
   * @throws CliException if the database rejects them, or keeps failing for too long
   */
  synchronized <T> T run(String purpose, HandleCallback<T, SQLException> work) {
    long began = time.nanos();
    while (true) {
      try {
        return work.withHandle(handle());
      } catch (SQLException | JdbiException e) {
        // Closing also ends any open transaction.
        close();
        SqlFailure kind = SqlFailure.of(e);
        boolean retriable = kind == SqlFailure.RETRY || kind == SqlFailure.LOST;
        if (!retriable || time.nanos() - began > RETRY_TIMEOUT_NS) {
          throw failed(purpose, SqlFailure.unwrap(e));
        }
        time.sleep(PAUSE);
      } catch (RuntimeException e) {
        close();
        throw e;
      }
    }
  }

  private CliException failed(String purpose, SQLException e) {
    String message =
        "the database failed to " + purpose + ": " + target.maskSecrets(SqlFailure.firstLine(e));
    return isDenied(e)
        ? new CliException(
            ExitCode.NO_PERMISSION,
            message,
            target.isMariaDb()
                ? "Give the user all rights in this database: grant all on DATABASE.* to USER;"
                : "Make the user the owner of the schema: alter schema SCHEMA owner to USER;",
            e)
        : new CliException(ExitCode.FAILED, message, "See the database's log for the cause.", e);
  }

  private Handle handle() throws SQLException {
    if (handle == null) {
      handle = connections.open("check");
      connections.dialect().prepareWriter(handle);
      handle.getConnection().setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MS);
    }
    return handle;
  }

  @Override
  public synchronized void close() {
    Handle open = handle;
    handle = null;
    try {
      if (open != null) {
        open.close();
      }
    } catch (JdbiException e) {
      LOG.warn("a session could not be closed: {}", SqlFailure.firstLine(e));
    }
  }
}
