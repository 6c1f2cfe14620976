package io.escrowmq.inbox;

import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A faster way to record the first execution of a saga step in the table of {@link Fence}, on
 * PostgreSQL. {@link Fence} locks a new step by inserting a row, and updates the row afterwards.
 * This class takes an advisory lock instead, so it writes the row only once, and sends the commit
 * in the same round trip.
 *
 * <p>Correctness does not depend on the lock. If another transaction has written the row without
 * the lock, the primary key rejects the insert, and the step's effects roll back. {@code
 * escrowmq-saga} uses this class; applications do not. Immutable and thread-safe.
 */
public final class PostgresFence {
  /**
   * Checks that the required functions may be called and that the isolation level is read
   * committed. At a stricter level, reading a missing row would cause serialization failures
   * between unrelated steps.
   */
  private static final String IS_USABLE =
      """
      select current_setting('transaction_isolation') = 'read committed' and count(distinct proname) = 4
      from pg_catalog.pg_proc
      where proname in ('pg_advisory_xact_lock', 'pg_try_advisory_xact_lock', 'txid_current', 'txid_status')
        and pronargs < 2 and has_function_privilege(oid, 'execute')
      """;

  /** Claims nothing on a former primary, or in a session with a stricter isolation level. */
  private static final String CLAIM =
      "select case when current_setting('transaction_isolation') = 'read committed' and not "
          + DatabaseVendor.POSTGRESQL.readOnlyCondition()
          + " and pg_try_advisory_xact_lock(?)"
          + " and not exists (select from %s where step_id = ?) then txid_current() end";

  /**
   * If the transaction that claimed the step was rolled back, the statement inserts a null state,
   * which the table rejects.
   */
  private static final String INSERT =
      "insert into %s (step_id, state, answer, processed_at_ms)"
          + " values (?, case when txid_status(?) <> 'aborted' then ? end, ?, ?)";

  private static final String NOT_NULL_VIOLATION = "23502";
  private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

  private final String claimSql;
  private final String insertSql;
  private final Clock clock;

  private PostgresFence(String table, Clock clock) {
    this.claimSql = CLAIM.replace("%s", table);
    this.insertSql = INSERT.replace("%s", table);
    this.clock = clock;
  }

  /**
   * Returns an instance for the table of a fence if the connection uses PostgreSQL 10 or later, its
   * official driver and read committed, and may call the required functions. Returns empty for
   * databases that only speak PostgreSQL's protocol.
   */
  public static Optional<PostgresFence> ifSupported(Connection connection, Fence fence)
      throws SQLException {
    boolean supported =
        "PostgreSQL JDBC Driver".equals(connection.getMetaData().getDriverName())
            && isTrue(
                connection, "select version() like 'PostgreSQL %' and version() not like '%-YB-%'")
            && isTrue(connection, IS_USABLE);
    return supported
        ? Optional.of(new PostgresFence(fence.table(), Clock.systemUTC()))
        : Optional.empty();
  }

  private static boolean isTrue(Connection connection, String query) throws SQLException {
    return Sql.on(connection).query(query, row -> row.getBoolean(1)).contains(true);
  }

  /**
   * Locks a step that has no row, until the transaction ends. Does not wait.
   *
   * @param connection a connection with auto-commit off
   * @return the id of the transaction; empty if the step has a row or is locked, or the session is
   *     unsuitable, in which case use {@link #awaitClaim} and {@link Fence#lock}
   */
  public OptionalLong claim(Connection connection, String stepId) throws SQLException {
    return Sql.on(connection).text(claimSql, lockKey(stepId), stepId).stream()
        .mapToLong(Long::parseLong)
        .findFirst();
  }

  /** Waits for any transaction that has claimed the step, and keeps others from claiming it. */
  public void awaitClaim(Connection connection, String stepId) throws SQLException {
    Sql.on(connection).text("select pg_advisory_xact_lock(?)", lockKey(stepId));
  }

  /**
   * Writes the row of a claimed step, and commits. If the write fails, nothing is committed, and
   * the caller must roll back.
   *
   * @param transactionId the result of {@link #claim}
   */
  public void insertAndCommit(
      Connection connection, String stepId, long transactionId, Fence.Row row) throws SQLException {
    Object[] values = {
      stepId, transactionId, row.state().name(), Fence.storedAnswer(row), clock.millis()
    };
    try {
      ConfirmedCommit.withStatements(connection, insertSql, Statement::getUpdateCount, values);
    } catch (SQLException e) {
      if (NOT_NULL_VIOLATION.equals(e.getSQLState())) {
        throw new SQLException(
            "the transaction of the step "
                + stepId
                + " was rolled back: a step must neither commit nor roll back",
            e);
      }
      throw e;
    }
  }

  /**
   * Hashes a step id to the key of its advisory lock. A collision is harmless: the two steps only
   * wait for each other.
   */
  private static long lockKey(String stepId) {
    long hash = 0;
    for (int i = 0; i < stepId.length(); i++) {
      hash = (hash + stepId.charAt(i)) * HASH_MULTIPLIER;
    }
    return hash;
  }
}
