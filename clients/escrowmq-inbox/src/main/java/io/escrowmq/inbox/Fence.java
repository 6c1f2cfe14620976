package io.escrowmq.inbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * What has become of the steps of sagas, as rows of the table {@code escrow_step} beside their
 * effects. A step's row and its effect are one local transaction. So a command that comes twice has
 * one effect, and one that is overtaken by its undo has none. {@code escrowmq-saga} and the starter
 * use it; applications only create and clean the table.
 *
 * <p>Immutable, thread-safe. Knows PostgreSQL, MariaDB, MySQL and H2.
 */
public final class Fence {
  private static final String TABLE = "escrow_step";

  private final Clock clock;

  /** The names are stored. */
  public enum State {
    /** This transaction has made the row. */
    NEW,
    /** An effect outside of the database may have happened. */
    BEGUN,
    /** It has its effect. */
    DONE,
    /** It has its effect, which is final. */
    CONFIRMED,
    /** It has no effect, and will have none. */
    CLOSED
  }

  /**
   * The row of a step.
   *
   * @param answer JSON: what it answered, or why it is closed
   */
  public record Row(State state, String answer) {}

  private Fence(Clock clock) {
    this.clock = clock;
  }

  /** The table where the connection looks first. */
  public static Fence create() {
    return new Fence(Clock.systemUTC());
  }

  /**
   * Locks the row of a step until the transaction ends; waits for another transaction that has it.
   * A missing row is inserted first: locks on what is not there end in deadlocks.
   *
   * @param connection with auto-commit off
   * @return if it is {@link State#NEW}, {@link #write} it or roll back
   * @throws IllegalStateException if the connection commits every statement by itself
   */
  public Row lock(Connection connection, String stepId) throws SQLException {
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "the connection commits every statement by itself: a step's effect could stay without its row");
    }
    if (insert(connection, stepId)) {
      return new Row(State.NEW, "null");
    }
    try (PreparedStatement select =
        connection.prepareStatement(
            "select state, answer from " + TABLE + " where step_id = ? for update")) {
      select.setString(1, stepId);
      try (ResultSet row = select.executeQuery()) {
        if (!row.next()) {
          throw new SQLException("the row of the step " + stepId + " cannot be seen yet", "40001");
        }
        return new Row(State.valueOf(row.getString(1)), row.getString(2));
      }
    }
  }

  /** False if the row may have been there. */
  private boolean insert(Connection connection, String stepId) throws SQLException {
    Vendor vendor = Vendor.of(connection);
    // "insert ignore" would share the lock: two that wait for a third would then wait for each
    // other.
    String unlessThere =
        switch (vendor) {
          case POSTGRESQL -> " on conflict do nothing";
          case MARIADB -> " on duplicate key update step_id = step_id";
          case OTHER -> "";
        };
    try (PreparedStatement insert =
        connection.prepareStatement(
            "insert into "
                + TABLE
                + " (step_id, state, answer, processed_at_ms) values (?, 'NEW', 'null', ?)"
                + unlessThere)) {
      insert.setString(1, stepId);
      insert.setLong(2, clock.millis());
      // MariaDB counts a row that it found as it counts a new one, unless its driver is told
      // otherwise.
      return vendor == Vendor.OTHER
          ? Vendor.insertOrGoBack(connection, insert)
          : insert.executeUpdate() == 1 && vendor == Vendor.POSTGRESQL;
    }
  }

  /** Changes a row that the transaction has locked. */
  public void write(Connection connection, String stepId, Row row) throws SQLException {
    // A new row keeps its time, so that no index changes. MariaDB assigns from left to right.
    try (PreparedStatement update =
        connection.prepareStatement(
            "update "
                + TABLE
                + " set processed_at_ms = case state when 'NEW' then processed_at_ms else ? end,"
                + " state = ?, answer = ? where step_id = ?")) {
      update.setLong(1, clock.millis());
      update.setString(2, row.state().name());
      update.setString(3, row.answer());
      update.setString(4, stepId);
      if (update.executeUpdate() != 1) {
        throw new SQLException(
            "the row of the step " + stepId + " is gone: a step must neither commit nor roll back");
      }
    }
  }

  /**
   * Removes rows that have not changed for so long, by this machine's clock and by the database's.
   * Keep them longer than the oldest open saga is old, plus the retention of messages.
   *
   * @return how many rows were removed
   */
  public int clean(DataSource database, Duration olderThan) throws SQLException {
    return Vendor.clean(database, TABLE, clock, olderThan);
  }

  /**
   * The script that creates the table.
   *
   * @param product as {@link java.sql.DatabaseMetaData#getDatabaseProductName} says
   */
  public static String ddl(String product) {
    String text =
        switch (Vendor.named(product)) {
          case POSTGRESQL -> "text";
          case MARIADB -> "mediumtext character set utf8mb4";
          case OTHER -> "varchar(262144)";
        };
    return """
    create table escrow_step (
      step_id         varchar(32) not null primary key,
      state           varchar(9) not null,
      answer          %s not null,
      processed_at_ms bigint not null
    );
    create index escrow_step_by_time on escrow_step (processed_at_ms);
    """
        .formatted(text);
  }
}
