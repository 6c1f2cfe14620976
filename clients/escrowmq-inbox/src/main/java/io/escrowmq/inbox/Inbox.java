package io.escrowmq.inbox;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * The messages that a consumer group has worked on, as rows of a table beside the group's other
 * tables. The row and the effects of a message are one local transaction: a message that is
 * delivered again finds its row and has no effects a second time. Acknowledge after the commit.
 *
 * <pre>{@code
 * inbox.once(
 *     dataSource, "credit-service", payment.number(), message.getBody(), connection -> credit(connection, payment));
 * return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
 * }</pre>
 *
 * <p>While one transaction works on a message, another one with the same key waits for it to end
 * (the table's primary key sees to that), and works on the message itself if the first one rolled
 * back.
 *
 * <p>Immutable, thread-safe. Knows PostgreSQL, MariaDB, MySQL and H2; on any other database it uses
 * a savepoint. Read committed or repeatable read.
 */
public final class Inbox {

  /** Longest group name and message key, characters. */
  public static final int MOST_CHARACTERS = 255;

  private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,62}");

  private final String table;
  private final Clock clock;

  private Inbox(String table, Clock clock) {
    this.table = table;
    this.clock = clock;
  }

  /** The table {@code escrow_inbox} where the connection looks first. */
  public static Inbox create() {
    return new Inbox("escrow_inbox", Clock.systemUTC());
  }

  /**
   * The table {@code escrow_inbox} in a schema.
   *
   * @throws IllegalArgumentException if the name is not a plain one
   */
  public static Inbox inSchema(String schema) {
    if (!NAME.matcher(schema).matches()) {
      throw new IllegalArgumentException(
          "the schema name '" + schema + "' has other characters than letters, digits and _");
    }
    return new Inbox(schema + ".escrow_inbox", Clock.systemUTC());
  }

  /** The same with another clock, for tests. */
  Inbox withClock(Clock changed) {
    return new Inbox(table, changed);
  }

  /**
   * Does the work in a transaction of its own, unless the group has worked on the message already.
   * If the work fails, everything is rolled back and the failure passed on: let the message be
   * delivered again.
   *
   * @param messageKey a key of the business, such as the payment's number
   * @param content what is the same in every delivery of the message: its body
   * @return false if it was a duplicate; acknowledge it in either case
   * @throws ReusedKeyException if the group has worked on a message with this key and other content
   * @throws SQLException if the database fails; the message is to be delivered again
   */
  public <X extends Exception> boolean once(
      DataSource database, String group, String messageKey, byte[] content, Work<X> work)
      throws X, SQLException {
    return once(database, Entry.of(group, messageKey, content), work);
  }

  /**
   * The same without the content: the key alone decides, and a message that has the key of another
   * one has no effects.
   *
   * @return false if the key was known; acknowledge the message in either case
   * @throws SQLException if the database fails; the message is to be delivered again
   * @deprecated Message ids repeat, see {@link ReusedKeyException}: tell the content too.
   */
  @Deprecated
  public <X extends Exception> boolean once(
      DataSource database, String group, String messageKey, Work<X> work) throws X, SQLException {
    return once(database, new Entry(group, messageKey, null), work);
  }

  private <X extends Exception> boolean once(DataSource database, Entry entry, Work<X> work)
      throws X, SQLException {
    try (Connection connection = database.getConnection()) {
      boolean before = connection.getAutoCommit();
      connection.setAutoCommit(false);
      boolean complete = false;
      try {
        boolean first = once(connection, entry, work);
        connection.commit();
        complete = true;
        return first;
      } finally {
        if (!complete) {
          rollBack(connection);
        }
        connection.setAutoCommit(before);
      }
    }
  }

  /**
   * Does the work in the transaction that is open on the connection, unless the group has worked on
   * the message already. The caller commits, and acknowledges after that; if this throws, the
   * caller rolls back. In a Spring transaction, take the connection from {@code
   * DataSourceUtils.getConnection(dataSource)}.
   *
   * @param connection with auto-commit off
   * @param group whose effects happen once: the consumer group
   * @param messageKey what is the same for all deliveries of a message and for no other message: a
   *     key of the business, such as the payment's number
   * @param content what is the same in every delivery of the message: its body
   * @return false if it was a duplicate
   * @throws ReusedKeyException if the group has worked on a message with this key and other content
   * @throws IllegalStateException if the connection commits every statement by itself
   * @throws IllegalArgumentException if group or key are empty or too long
   */
  public <X extends Exception> boolean once(
      Connection connection, String group, String messageKey, byte[] content, Work<X> work)
      throws X, SQLException {
    return once(connection, Entry.of(group, messageKey, content), work);
  }

  /**
   * The same without the content: the key alone decides, and a message that has the key of another
   * one has no effects.
   *
   * @return false if the key was known
   * @throws IllegalStateException if the connection commits every statement by itself
   * @throws IllegalArgumentException if group or key are empty or too long
   * @deprecated Message ids repeat, see {@link ReusedKeyException}: tell the content too.
   */
  @Deprecated
  public <X extends Exception> boolean once(
      Connection connection, String group, String messageKey, Work<X> work) throws X, SQLException {
    return once(connection, new Entry(group, messageKey, null), work);
  }

  private <X extends Exception> boolean once(Connection connection, Entry entry, Work<X> work)
      throws X, SQLException {
    check("group", entry.group());
    check("message key", entry.messageKey());
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "the connection commits every statement by itself, so the effects could stay without the"
              + " note about them: switch auto-commit off, or use once(DataSource, ...)");
    }
    if (!Vendor.of(connection).insert(connection, table, entry, clock.millis())) {
      return false;
    }
    boolean complete = false;
    try {
      work.on(connection);
      complete = true;
      return true;
    } finally {
      if (!complete) {
        forget(connection, entry);
      }
    }
  }

  /**
   * Removes rows of messages that were worked on before, some at a time. How long to keep them: as
   * long as a duplicate may come, which is the retention of the messages at most. A row is old if
   * this machine's clock and the database's both say so: one of them may be wrong.
   *
   * @return how many rows were removed
   */
  public int clean(DataSource database, Duration olderThan) throws SQLException {
    return Vendor.clean(database, table, clock, olderThan);
  }

  /**
   * The script that creates the table: the same for every database that has the types {@code
   * varchar} and {@code bigint}. Keys are compared as they are: on MariaDB and MySQL, whose texts
   * ignore trailing blanks, they are bytes (UTF-8).
   *
   * @param product as {@link java.sql.DatabaseMetaData#getDatabaseProductName} says
   */
  public static String ddl(String product) {
    // Four bytes for each character.
    String type = Vendor.named(product) == Vendor.MARIADB ? "varbinary(1020)" : "varchar(255)";
    return """
    create table escrow_inbox (
      consumer_group  %1$s not null,
      message_key     %1$s not null,
      processed_at_ms bigint not null,
      content_hash    varchar(64),
      primary key (consumer_group, message_key)
    );
    create index escrow_inbox_by_time on escrow_inbox (processed_at_ms);
    """
        .formatted(type);
  }

  /** Takes the note back, so that a caller that commits all the same does not lose the message. */
  private void forget(Connection connection, Entry entry) {
    try (PreparedStatement statement =
        connection.prepareStatement(
            "delete from " + table + " where consumer_group = ? and message_key = ?")) {
      statement.setString(1, entry.group());
      statement.setString(2, entry.messageKey());
      statement.executeUpdate();
    } catch (SQLException e) {
      // The transaction is broken and cannot be committed any more: nothing is left to take back.
      rollBack(connection);
    }
  }

  private static void rollBack(Connection connection) {
    try {
      connection.rollback();
    } catch (SQLException e) {
      // A connection that cannot even roll back is lost, and the database rolls back by itself.
      Objects.requireNonNull(e);
    }
  }

  private static void check(String what, String value) {
    int length = value.length();
    if (length == 0 || length > MOST_CHARACTERS) {
      throw new IllegalArgumentException(
          "the %s has %s characters (%s bytes), it may have 1 to %s"
              .formatted(
                  what, length, value.getBytes(StandardCharsets.UTF_8).length, MOST_CHARACTERS));
    }
  }
}
