package io.escrowmq.storage.check;

import io.escrowmq.commandline.ExitCode;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.Connections;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.rows.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A session for the check's own statements, set up like that of the engine's writer. What the
 * database rolls back in favour of others is done again, and so is what met a lost connection.
 * Thread-safe.
 */
final class Database implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Database.class);

  /** A distributed database may take long to drop a table. */
  private static final int ANSWER_MS = 120_000;

  private static final long AGAIN_FOR_NS = TimeUnit.SECONDS.toNanos(20);
  private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** MariaDB's numbers: no right to the database, wrong password, no right to a table. */
  private static final Set<Integer> DENIED_CODES = Set.of(1044, 1045, 1142);

  private static final int UNKNOWN_DATABASE_CODE = 1049;

  private final Target target;
  private final Connections connections;
  private final TimeSource time;
  private @Nullable Connection connection;

  /** Statements that may be executed again if they fail. */
  @FunctionalInterface
  interface Work<T> {
    T on(Sql sql) throws SQLException;
  }

  private Database(Target target, Connections connections, TimeSource time) {
    this.target = target;
    this.connections = connections;
    this.time = time;
  }

  /**
   * Connects, without waiting for a database that is not there.
   *
   * @throws CheckFailure if it cannot be reached, or the engine does not run on it
   */
  static Database connect(Target target, TimeSource time) {
    Connections connections = new Connections(target.options());
    try (Connection first = connections.open("check")) {
      connections.dialect().requireFit(first);
    } catch (SQLException e) {
      throw unreachable(target, e);
    } catch (StorageException e) {
      throw new CheckFailure(ExitCode.FAILED, String.valueOf(e.getMessage()), e.remedy(), e);
    }
    return new Database(target, connections, time);
  }

  private static CheckFailure unreachable(Target target, SQLException e) {
    String message = "cannot connect to " + target + ": " + target.hide(SqlFailure.firstLine(e));
    if ("3D000".equals(e.getSQLState()) || e.getErrorCode() == UNKNOWN_DATABASE_CODE) {
      return new CheckFailure(
          ExitCode.NOT_FOUND, message, "Create the database, or correct its name in --url.", e);
    }
    // PostgreSQL's driver says 08004 if it is asked for a password and has none.
    if (isDenied(e) || (!target.isMariaDb() && "08004".equals(e.getSQLState()))) {
      return new CheckFailure(
          ExitCode.NO_PERMISSION,
          message,
          "Check --user and --password-file, that the database exists, and that this user may enter"
              + " it from this machine.",
          e);
    }
    return new CheckFailure(
        ExitCode.NO_CONNECTION, message, "Check host and port, and that it takes writes.", e);
  }

  private static boolean isDenied(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return state.startsWith("28")
        || state.equals("42501")
        || DENIED_CODES.contains(e.getErrorCode());
  }

  /** One more session, for another thread. */
  Database another() {
    return new Database(target, connections, time);
  }

  Target target() {
    return target;
  }

  TimeSource time() {
    return time;
  }

  /** The name of the engine's dialect for this database. */
  String dialect() {
    return connections.dialect().vendor();
  }

  /** Executes a statement by itself, such as a definition. */
  void execute(String statement) {
    boolean _ =
        run(
            statement,
            sql -> {
              sql.execute(statement);
              return true;
            });
  }

  /** Makes a table that is not there yet, and that a cluster of MariaDB replicates. */
  void create(String table, String columns) {
    execute(
        "create table "
            + table
            + " ("
            + columns
            + ")"
            + (target.isMariaDb() ? " engine = InnoDB" : ""));
  }

  /** As {@link #run}, all or nothing. */
  <T> T inTransaction(String what, Work<T> work) {
    return run(
        what,
        sql -> {
          sql.connection().setAutoCommit(false);
          T result = work.on(sql);
          sql.connection().commit();
          sql.connection().setAutoCommit(true);
          return result;
        });
  }

  /**
   * Executes statements, each of which commits.
   *
   * @param what they are for, to follow "the database failed to"
   * @throws CheckFailure if the database refuses, or fails for too long
   */
  synchronized <T> T run(String what, Work<T> work) {
    long began = time.nanos();
    while (true) {
      try {
        return work.on(new Sql(connection()));
      } catch (SQLException e) {
        // Which also ends a transaction that was begun.
        close();
        SqlFailure kind = SqlFailure.of(e);
        boolean passing = kind == SqlFailure.RETRY || kind == SqlFailure.LOST;
        if (!passing || time.nanos() - began > AGAIN_FOR_NS) {
          throw failed(what, e);
        }
        LockSupport.parkNanos(PAUSE_NS);
      } catch (RuntimeException e) {
        close();
        throw e;
      }
    }
  }

  private CheckFailure failed(String what, SQLException e) {
    String message = "the database failed to " + what + ": " + target.hide(SqlFailure.firstLine(e));
    return isDenied(e)
        ? new CheckFailure(
            ExitCode.NO_PERMISSION,
            message,
            target.isMariaDb()
                ? "Give the user all rights in this database: grant all on DATABASE.* to USER;"
                : "Make the user the owner of the schema: alter schema SCHEMA owner to USER;",
            e)
        : new CheckFailure(ExitCode.FAILED, message, "The log of the database may say why.", e);
  }

  private Connection connection() throws SQLException {
    if (connection == null) {
      connection = connections.open("check");
      connections.dialect().prepareWriter(connection);
      connection.setNetworkTimeout(Runnable::run, ANSWER_MS);
    }
    return connection;
  }

  @Override
  public synchronized void close() {
    Connection open = connection;
    connection = null;
    try {
      if (open != null) {
        open.close();
      }
    } catch (SQLException e) {
      LOG.warn("the end of a session was not heard: {}", SqlFailure.firstLine(e));
    }
  }
}
