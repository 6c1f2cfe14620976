package io.escrowmq.storage.jdbc.database;

import io.escrowmq.database.store.writing.WriteFailures;
import io.escrowmq.spi.storage.StorageException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.Set;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Classifies a database error by its meaning for the failed operation. */
public enum SqlFailure {
  /** The transaction was rolled back in favor of another one, and can be retried. */
  RETRY,
  /** The connection or the database is unavailable. */
  LOST,
  /** The database is out of space. */
  FULL,
  /**
   * The database failed for a reason that is not known to be the data, such as a lack of memory or
   * a missing privilege. Every unknown error is of this kind.
   */
  UNABLE,
  /** The database rejects this data. */
  REFUSED;

  private static final Logger LOG = LoggerFactory.getLogger(SqlFailure.class);

  private static final Set<String> RETRY_STATES =
      Set.of("40001", "40P01", "55P03", "57014", "HYT00");

  /** The SQLSTATEs for a serialization failure and a deadlock. */
  private static final Set<String> SERIALIZATION_STATES = Set.of("40001", "40P01");

  private static final Set<String> FULL_STATES = Set.of("53100");

  /**
   * The SQLSTATEs that mean {@link #LOST}: too many connections, shutdown, idle timeout,
   * transaction timeout; read-only (a standby or a former primary); H2's errors for a closed
   * database; and CockroachDB's error when it does not know whether a statement was executed.
   */
  private static final Set<String> LOST_STATES =
      Set.of(
          "53300", "57P01", "57P02", "57P03", "57P04", "57P05", "25006", "25P03", "25P04", "90067",
          "90098", "90121", "40003");

  /**
   * The SQLSTATE classes that mean {@link #REFUSED}: data exception, integrity constraint, check
   * option, and program limit (such as the size of an index entry).
   */
  private static final Set<String> REFUSED_CLASSES = Set.of("22", "23", "44", "54");

  private static final Set<String> MISSING_TABLE_STATES =
      Set.of("42P01", "42S02", "42S03", "42S04");
  private static final Set<String> MISSING_SCHEMA_STATES = Set.of("3F000");
  private static final Set<String> MISSING_PRIVILEGE_STATES = Set.of("42501", "90096");

  // MariaDB and MySQL report HY000 for many important errors, so their error codes are used.
  // PostgreSQL's driver has no error codes, and those of H2 have five digits.
  /**
   * The MySQL and MariaDB error codes that mean {@link #RETRY}: record changed, lock wait timeout,
   * deadlock; TiDB's write conflicts, failed commit and changed schema; OceanBase's transaction
   * that must be rolled back.
   */
  private static final Set<Integer> RETRY_CODES =
      Set.of(1020, 1205, 1213, 8005, 9007, 8022, 8028, 6002);

  /**
   * The MySQL and MariaDB error codes that mean {@link #FULL}: write error, disk full, error while
   * writing a file, table full.
   */
  private static final Set<Integer> FULL_CODES = Set.of(3, 1021, 1026, 1114);

  /**
   * The MySQL and MariaDB error codes that mean {@link #LOST}: out of memory or connections;
   * unknown prepared statement (a proxy has replaced the connection); read-only (a standby or a
   * former primary; the whole server, or InnoDB); statement killed or timed out (including a
   * commit, whose outcome must then be determined); connection killed. Then MySQL's statement
   * timeout, offline mode, Group Replication without a majority and idle timeout; OceanBase's
   * timeout; and TiDB's errors for storage nodes that do not answer.
   */
  private static final Set<Integer> LOST_CODES =
      Set.of(
          1037, 1041, 1203, 1243, 1290, 1317, 1836, 1874, 1927, 1969, 3024, 3032, 3098, 3100, 3101,
          4031, 4012, 9001, 9002, 9003, 9004, 9005);

  /**
   * The MySQL and MariaDB error codes that mean {@link #REFUSED}: row too large, truncated value,
   * incorrect value, MySQL's check constraint; TiDB's transaction or entry that is too large.
   */
  private static final Set<Integer> REFUSED_CODES = Set.of(1118, 1265, 1366, 3819, 8004, 8025);

  /**
   * The MySQL and MariaDB error codes for a missing privilege on the database, a table, a column or
   * an operation.
   */
  private static final Set<Integer> MISSING_PRIVILEGE_CODES = Set.of(1044, 1142, 1143, 1227);

  /** The MySQL and MariaDB error code for an unknown database. */
  private static final Set<Integer> MISSING_SCHEMA_CODES = Set.of(1049);

  /**
   * Returns the driver's exception, which has the SQLSTATE, without Jdbi's wrappers. A failure that
   * does not come from the driver is returned as an {@code SQLException} without an SQLSTATE.
   */
  public static SQLException unwrap(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof JdbiException) {
      cause = cause.getCause();
    }
    return cause instanceof SQLException driverFailure
        ? driverFailure
        : new SQLException(failure.getMessage(), failure);
  }

  /** Classifies a failure by its SQLSTATE or that of a chained exception. */
  public static SqlFailure of(Exception failure) {
    for (Throwable cause : unwrap(failure)) {
      if (cause instanceof SQLException one) {
        SqlFailure found = ofOne(one);
        if (found != UNABLE) {
          return found;
        }
      }
    }
    return UNABLE;
  }

  /**
   * Whether a new session might not have this failure. Syntax errors, missing tables and missing
   * privileges (SQLSTATE class 42) are the same in all sessions.
   */
  static boolean mayDependOnSession(Exception failure) {
    String state = state(unwrap(failure));
    return of(failure) == UNABLE && !state.isEmpty() && !state.startsWith("42");
  }

  /** Whether the database has rejected the user or the password. */
  static boolean isRejectedLogin(SQLException failure) {
    // PgBouncer reports all its errors as protocol violations.
    return state(failure).startsWith("28")
        || (state(failure).equals("08P01") && firstLine(failure).contains("authentication failed"));
  }

  /** Returns the operator's remedy for a database that cannot be used. */
  public static String remedy(Throwable failure) {
    if (isRejectedLogin(unwrap(failure))) {
      return "The database rejects the user or the password. Write the current password into the password-file,"
          + " which is read for each new connection; a password in a setting or URL needs a restart.";
    }
    return firstLine(failure).contains("unsupported startup parameter")
        ? "A connection pooler refuses this parameter: remove it from the URL, or add it to"
            + " PgBouncer's ignore_startup_parameters."
        : "Check that the database is up and reachable with the configured URL, and accepts"
            + " writes; the engine reconnects automatically.";
  }

  /**
   * Whether the transaction was rolled back for a serialization failure or a deadlock, as opposed
   * to a timeout.
   */
  static boolean isSerializationFailure(Exception failure) {
    if (of(failure) != RETRY) {
      return false;
    }
    for (Throwable cause : unwrap(failure)) {
      if (cause instanceof SQLException one && SERIALIZATION_STATES.contains(state(one))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether the database reports that it is starting or recovering, and will therefore become
   * available.
   */
  static boolean isStarting(SQLException failure) {
    return "57P03".equals(failure.getSQLState());
  }

  /** Whether a row with the same key already exists. */
  public static boolean isDuplicate(Exception failure) {
    String state = unwrap(failure).getSQLState();
    return state != null && state.startsWith("23");
  }

  /** Whether a table does not exist. */
  public static boolean isMissingTable(@Nullable Throwable failure) {
    return failure instanceof SQLException sqlFailure
        && MISSING_TABLE_STATES.contains(state(sqlFailure));
  }

  /** Whether a schema does not exist; on MySQL, a database. */
  public static boolean isMissingSchema(SQLException failure) {
    return isOneOf(failure, MISSING_SCHEMA_STATES, MISSING_SCHEMA_CODES);
  }

  /** Whether the server's role lacks a privilege. */
  public static boolean isMissingPrivilege(SQLException failure) {
    return isOneOf(failure, MISSING_PRIVILEGE_STATES, MISSING_PRIVILEGE_CODES);
  }

  private static SqlFailure ofOne(SQLException failure) {
    if (isOneOf(failure, RETRY_STATES, RETRY_CODES)) {
      return RETRY;
    }
    if (isOneOf(failure, FULL_STATES, FULL_CODES)) {
      return FULL;
    }
    if (isConnection(failure) || isOneOf(failure, LOST_STATES, LOST_CODES)) {
      return LOST;
    }
    String state = state(failure);
    boolean refused = state.length() == 5 && REFUSED_CLASSES.contains(state.substring(0, 2));
    return refused || REFUSED_CODES.contains(failure.getErrorCode()) ? REFUSED : UNABLE;
  }

  private static boolean isOneOf(SQLException failure, Set<String> states, Set<Integer> codes) {
    return states.contains(state(failure)) || codes.contains(failure.getErrorCode());
  }

  private static boolean isConnection(SQLException failure) {
    return failure instanceof SQLNonTransientConnectionException
        // MariaDB's driver also uses this class for every server error with an unknown SQLSTATE.
        || (failure instanceof SQLTransientConnectionException && failure.getErrorCode() <= 0)
        || failure instanceof SQLRecoverableException
        || failure instanceof StoreTakenOverException
        || state(failure).startsWith("08");
  }

  private static Throwable withoutJdbi(Throwable failure) {
    return failure instanceof JdbiException ? unwrap(failure) : failure;
  }

  private static String state(SQLException failure) {
    return failure.getSQLState() == null ? "" : failure.getSQLState();
  }

  /** Returns the exception for a failed read, or for a write whose outcome is unknown. */
  public static StorageException.Unavailable unavailable(String description, Throwable thrown) {
    Throwable cause = withoutJdbi(thrown);
    String message = description + ": " + firstLine(cause);
    String remedy = remedy(cause);
    if (cause instanceof SQLException failure && of(failure) == LOST) {
      LOG.debug("the database is unavailable", failure);
      return WriteFailures.withoutStack(StorageException.retriable(message, remedy));
    }
    return StorageException.retriable(message, remedy, cause);
  }

  /** Returns the first line of a failure's message, without the details. */
  public static String firstLine(Throwable thrown) {
    Throwable failure = withoutJdbi(thrown);
    String message = String.valueOf(failure.getMessage());
    int end = message.indexOf('\n');
    String line = end < 0 ? message : message.substring(0, end);
    // Add the name of an unknown host, because PostgreSQL's driver only reports that the connection
    // attempt failed.
    return failure.getCause() instanceof UnknownHostException unknown
        ? line + " (unknown host: " + unknown.getMessage() + ")"
        : line;
  }
}
