package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Set;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a database's complaint means for the work that met it. */
public enum SqlFailure {
  /** The transaction was rolled back in favour of another: do it again. */
  RETRY,
  /** The connection or the database is gone. */
  LOST,
  /** There is no room. */
  FULL,
  /** The database cannot do this now, whatever the data: it lacks memory, or its role a right. */
  UNABLE,
  /** The database does not take this data. */
  REFUSED;

  private static final Logger LOG = LoggerFactory.getLogger(SqlFailure.class);

  private static final Set<String> RETRY_STATES =
      Set.of("40001", "40P01", "55P03", "57014", "HYT00");

  /** Serialization failure, deadlock. */
  private static final Set<String> SERIALIZATION_STATES = Set.of("40001", "40P01");

  private static final Set<String> FULL_STATES = Set.of("53100");

  /**
   * Connections used up, shut down, idle for too long, in a transaction for too long; read-only (a
   * standby, or the primary of yesterday); what H2 says of a database that was closed; and what
   * CockroachDB says when it does not know itself whether a statement was carried out.
   */
  private static final Set<String> LOST_STATES =
      Set.of(
          "53300", "57P01", "57P02", "57P03", "57P04", "57P05", "25006", "25P03", "25P04", "90067",
          "90098", "90121", "40003");

  /** PostgreSQL's classes of insufficient resources, failures of its system and of itself. */
  private static final Set<String> UNABLE_CLASSES = Set.of("53", "58", "XX");

  private static final Set<String> MISSING_TABLE_STATES =
      Set.of("42P01", "42S02", "42S03", "42S04");
  private static final Set<String> MISSING_RIGHT_STATES = Set.of("42501", "90096");

  // MariaDB says HY000 of much that matters, so its numbers count. PostgreSQL's driver has no
  // numbers, those of H2 have five digits.
  /** Record changed, lock wait timeout, deadlock. */
  private static final Set<Integer> RETRY_CODES = Set.of(1020, 1205, 1213);

  /** Write error, disk full, error while writing a file, table full. */
  private static final Set<Integer> FULL_CODES = Set.of(3, 1021, 1026, 1114);

  /**
   * Memory or connections used up, statement unknown (the connection was replaced on the way),
   * read-only (a standby, or the primary of yesterday; the whole server, or InnoDB), statement
   * killed or out of time (a commit too, with an outcome to be found out), connection killed.
   */
  private static final Set<Integer> LOST_CODES =
      Set.of(1037, 1041, 1203, 1243, 1290, 1317, 1836, 1874, 1927, 1969);

  /** No right to the database, to a table, to a column, to an operation. */
  private static final Set<Integer> MISSING_RIGHT_CODES = Set.of(1044, 1142, 1143, 1227);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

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

  /** Classifies by the SQLSTATE of the failure or of one behind it. */
  public static SqlFailure of(Exception failure) {
    for (Throwable cause : unwrap(failure)) {
      if (cause instanceof SQLException one) {
        SqlFailure found = ofOne(one);
        if (found != REFUSED) {
          return found;
        }
      }
    }
    return REFUSED;
  }

  /** True if the transaction was rolled back because of another one, without a long wait. */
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

  /** True if the database says that it is starting or recovering: it will be there. */
  static boolean isStarting(SQLException failure) {
    return "57P03".equals(failure.getSQLState());
  }

  /** True if a row with the same key is there already. */
  public static boolean isDuplicate(Exception failure) {
    String state = unwrap(failure).getSQLState();
    return state != null && state.startsWith("23");
  }

  /** True if a table is not there. */
  public static boolean isMissingTable(@Nullable Throwable failure) {
    return failure instanceof SQLException complaint
        && MISSING_TABLE_STATES.contains(state(complaint));
  }

  /** True if the server's role may not do this. */
  static boolean isMissingRight(SQLException failure) {
    return isOneOf(failure, MISSING_RIGHT_STATES, MISSING_RIGHT_CODES);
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
    boolean unable = state.length() == 5 && UNABLE_CLASSES.contains(state.substring(0, 2));
    return unable || isMissingRight(failure) ? UNABLE : REFUSED;
  }

  private static boolean isOneOf(SQLException failure, Set<String> states, Set<Integer> codes) {
    return states.contains(state(failure)) || codes.contains(failure.getErrorCode());
  }

  private static boolean isConnection(SQLException failure) {
    return failure instanceof SQLNonTransientConnectionException
        || failure instanceof SQLTransientConnectionException
        || failure instanceof SQLRecoverableException
        || failure instanceof StoreTakenOver
        || state(failure).startsWith("08");
  }

  private static Throwable withoutJdbi(Throwable failure) {
    return failure instanceof JdbiException ? unwrap(failure) : failure;
  }

  private static String state(SQLException failure) {
    return failure.getSQLState() == null ? "" : failure.getSQLState();
  }

  /** What a write is told that certainly did not happen. */
  public static StorageException.Overloaded notWritten(String why) {
    return withoutStack(
        new StorageException.Overloaded("nothing was written: " + why, RETRY_AFTER));
  }

  /** What a write is told that the database was given and did not answer. */
  public static StorageException.Unavailable unanswered(Duration waited) {
    return withoutStack(
        StorageException.retriable(
            "the database did not answer within "
                + waited.toMillis()
                + " ms: whether this was written is not known",
            "Check what the database is busy with (pg_stat_activity, its disk); the engine goes on"
                + " by itself."));
  }

  /**
   * A database that is away is no defect whose place somebody would look for: whoever logs it gets
   * a line.
   */
  private static <T extends StorageException> T withoutStack(T outage) {
    outage.setStackTrace(new StackTraceElement[0]);
    return outage;
  }

  /** What a read is told, and a write whose outcome nobody knows. */
  public static StorageException.Unavailable unavailable(String what, Throwable thrown) {
    Throwable cause = withoutJdbi(thrown);
    String message = what + ": " + firstLine(cause);
    String remedy =
        "Check that the database is up and reachable with the configured URL; the engine reconnects"
            + " by itself.";
    if (cause instanceof SQLException failure && of(failure) == LOST) {
      LOG.debug("the database is away", failure);
      return withoutStack(StorageException.retriable(message, remedy));
    }
    return StorageException.retriable(message, remedy, cause);
  }

  /** The message of a failure without its details. */
  public static String firstLine(Throwable thrown) {
    Throwable failure = withoutJdbi(thrown);
    String message = String.valueOf(failure.getMessage());
    int end = message.indexOf('\n');
    String line = end < 0 ? message : message.substring(0, end);
    // PostgreSQL's driver only says that an attempt has failed.
    return failure.getCause() instanceof UnknownHostException unknown
        ? line + " (unknown host: " + unknown.getMessage() + ")"
        : line;
  }
}
