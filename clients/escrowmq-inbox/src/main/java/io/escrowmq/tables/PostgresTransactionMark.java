package io.escrowmq.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

/**
 * Shows without a round trip that a PostgreSQL transaction still contains an earlier statement.
 * EscrowMQ's libraries use this class; applications do not.
 *
 * <p>The driver's transaction state reveals a caught error, but not a rollback that further
 * statements have followed. The marked statement therefore also changes {@code
 * default_transaction_read_only} with {@code set local}. That setting has no effect on the running
 * transaction, and reverts when the transaction ends or returns to an earlier savepoint. PostgreSQL
 * 14 and later report each change of the setting to the driver (see "Asynchronous Operations" in
 * the manual's chapter on the protocol).
 */
public final class PostgresTransactionMark {
  private static final String SETTING = "default_transaction_read_only";

  /** The token of each physical connection's latest mark, since all marks set the same value. */
  private static final Map<Object, Object> LATEST =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final PostgresDriverState driver;
  private final Object token = new Object();

  private PostgresTransactionMark(PostgresDriverState driver) {
    this.driver = driver;
  }

  /**
   * Returns a mark for the connection's next statement, which must come from {@link #appendTo}.
   *
   * @return empty for another database or driver, before PostgreSQL 14, and if the transaction
   *     already has a mark
   */
  public static Optional<PostgresTransactionMark> create(Connection connection)
      throws SQLException {
    PostgresDriverState driver = PostgresDriverState.of(connection).orElse(null);
    if (driver == null || !driver.parameter(SETTING).equals("off")) {
      return Optional.empty();
    }
    PostgresTransactionMark mark = new PostgresTransactionMark(driver);
    LATEST.put(driver.physical(), mark.token);
    return Optional.of(mark);
  }

  /**
   * Returns SQL for {@code execute()} that runs the statement and sets the mark in one round trip.
   */
  public String appendTo(String statement) {
    return statement + "; set local " + SETTING + " = on";
  }

  /**
   * Returns true if the transaction can commit and contains the marked statement. False proves
   * nothing: ask the database.
   */
  public boolean isIntact() throws SQLException {
    return driver.state().equals("OPEN")
        && driver.parameter(SETTING).equals("on")
        && token.equals(LATEST.get(driver.physical()));
  }
}
