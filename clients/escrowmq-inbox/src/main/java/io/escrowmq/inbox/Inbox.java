package io.escrowmq.inbox;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Records the messages that a consumer group has processed, as rows of a table in the same database
 * as the group's other tables. The row and the effects of a message are written in one local
 * transaction, so a redelivered message finds its row and has no further effects. Acknowledge the
 * message after the commit.
 *
 * <pre>{@code
 * inbox.once(
 *     dataSource, "credit-service", payment.number(), message.getBody(), connection -> credit(connection, payment));
 * return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
 * }</pre>
 *
 * <p>While one transaction processes a message, the table's primary key makes another transaction
 * with the same key wait. If the first transaction rolls back, the second processes the message.
 *
 * <p>If the work catches an SQL error after which the database has rolled the transaction back,
 * {@code once} throws an {@link SQLException}; see {@link InboxRow#verify}.
 *
 * <p>Immutable and thread-safe. Supports PostgreSQL, MariaDB, MySQL and H2, has statements for
 * Oracle and SQL Server that are not tested on the real database, and uses a savepoint on any other
 * database. The isolation level must be read committed or stricter.
 */
public final class Inbox {

  /** The maximum length of a group name and of a message key, in characters. */
  public static final int MAX_CHARACTERS = 255;

  /** The maximum number of messages for {@link #onceEach}. */
  public static final int MAX_BATCH_SIZE = 1024;

  private final String table;
  private final String guardedSql;
  private final Clock clock;

  private Inbox(String table, Clock clock) {
    this.table = table;
    this.guardedSql =
        "insert into "
            + table
            + " (consumer_group, message_key, processed_at_ms, content_hash) values ("
            + GuardedInsert.guardedValue(table)
            + ", ?, ?, ?)";
    this.clock = clock;
  }

  /**
   * Returns an inbox that uses the table {@code escrow_inbox} in the connection's default schema.
   */
  public static Inbox create() {
    return new Inbox("escrow_inbox", Clock.systemUTC());
  }

  /**
   * Returns an inbox that uses the table {@code escrow_inbox} in the given schema.
   *
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public static Inbox inSchema(String schema) {
    return new Inbox(TableSchema.of(schema).qualify(ApplicationTable.INBOX), Clock.systemUTC());
  }

  /** Returns a copy with another clock, for tests. */
  Inbox withClock(Clock changed) {
    return new Inbox(table, changed);
  }

  /**
   * Runs the work in a new transaction, unless the group has already processed the message. If the
   * work fails, the transaction is rolled back and the failure is rethrown; let the message be
   * redelivered.
   *
   * @param messageKey a business key, such as the payment's number
   * @param content data that is identical in every delivery of the message, normally its body
   * @return false if the message was a duplicate; acknowledge it in either case
   * @throws ReusedKeyException if the group has processed a message with this key and different
   *     content
   * @throws SQLException if the database fails; the message must be redelivered
   */
  public <X extends Exception> boolean once(
      DataSource database, String group, String messageKey, byte[] content, Work<X> work)
      throws X, SQLException {
    return once(database, InboxEntry.of(group, messageKey, content), work);
  }

  private <X extends Exception> boolean once(DataSource database, InboxEntry entry, Work<X> work)
      throws X, SQLException {
    try (Connection connection = database.getConnection()) {
      PooledConnections.correctAutoCommit(connection);
      boolean before = connection.getAutoCommit();
      connection.setAutoCommit(false);
      boolean first;
      try {
        first = once(connection, entry, work);
        connection.commit();
      } catch (Exception | Error e) { // any exception of the application
        PooledConnections.rollBack(connection, before, e);
        throw e;
      }
      connection.setAutoCommit(before);
      return first;
    }
  }

  /**
   * Runs the work in the connection's open transaction, unless the group has already processed the
   * message. The caller commits and then acknowledges the message; if this method throws, the
   * caller rolls back. In a Spring transaction, get the connection from {@code
   * DataSourceUtils.getConnection(dataSource)}.
   *
   * @param connection a connection with auto-commit off
   * @param group the consumer group, for which the effects happen once
   * @param messageKey a key that is the same for all deliveries of a message and differs for every
   *     other message: a business key, such as the payment's number
   * @param content data that is identical in every delivery of the message, normally its body
   * @return false if the message was a duplicate
   * @throws ReusedKeyException if the group has processed a message with this key and different
   *     content
   * @throws IllegalStateException if the connection is in auto-commit mode
   * @throws IllegalArgumentException if the group or the key is empty or too long
   */
  public <X extends Exception> boolean once(
      Connection connection, String group, String messageKey, byte[] content, Work<X> work)
      throws X, SQLException {
    return once(connection, InboxEntry.of(group, messageKey, content), work);
  }

  private <X extends Exception> boolean once(Connection connection, InboxEntry entry, Work<X> work)
      throws X, SQLException {
    Optional<InboxRow> row = insert(connection, entry);
    if (row.isEmpty()) {
      return false;
    }
    boolean complete = false;
    try {
      work.on(connection);
      complete = true;
    } finally {
      if (!complete) {
        deleteRow(connection, entry);
      }
    }
    verify(connection, row.get());
    return true;
  }

  /**
   * Calls the work once, in the connection's open transaction, with the keys of the given messages
   * that the group has not processed yet. Unless there are duplicates, one statement writes the
   * rows of all messages. The caller commits and then acknowledges all messages. If the work or the
   * database fails, this method rolls the transaction back. The exceptions are those of {@link
   * #once(Connection, String, String, byte[], Work)}.
   *
   * @param contents the content of each message by its key, in the order of processing; at most
   *     {@link #MAX_BATCH_SIZE}
   * @return the keys that were passed to the work; empty if all messages were duplicates
   */
  public <X extends Exception> List<String> onceEach(
      Connection connection, String group, Map<String, byte[]> contents, BatchWork<X> work)
      throws X, SQLException {
    List<InboxEntry> entries = checkedEntries(connection, group, contents);
    boolean complete = false;
    try {
      InboxBatch rows = write(connection, entries);
      List<String> keys = contents.keySet().stream().filter(rows.newKeys()::contains).toList();
      if (!keys.isEmpty()) {
        work.on(connection, keys);
        rows.verify(connection);
      }
      complete = true;
      return keys;
    } finally {
      if (!complete) {
        rollBack(connection);
      }
    }
  }

  /**
   * Verifies that the transaction still contains the inbox row. Rolls back if not, so that a caller
   * that commits despite the exception stores no part of the work.
   */
  private static void verify(Connection connection, InboxRow row) throws SQLException {
    try {
      row.verify(connection);
    } catch (SQLException e) {
      rollBack(connection);
      throw e;
    }
  }

  /**
   * Inserts the row of a message in the connection's open transaction, for callers that process
   * several messages together. After the work, call {@link InboxRow#verify} on one of the rows and
   * commit; after any failure, roll back. The parameters and exceptions are those of {@link
   * #once(Connection, String, String, byte[], Work)}.
   *
   * @return empty if the message is a duplicate
   */
  public Optional<InboxRow> insert(
      Connection connection, String group, String messageKey, byte[] content) throws SQLException {
    return insert(connection, InboxEntry.of(group, messageKey, content));
  }

  private Optional<InboxRow> insert(Connection connection, InboxEntry entry) throws SQLException {
    checkInsert(connection, entry);
    return write(connection, List.of(entry)).firstRow();
  }

  /**
   * Inserts the rows of several messages in the connection's open transaction. After the work, call
   * {@link InboxBatch#verify} and commit; after any failure, roll back. The parameters and
   * exceptions are those of {@link #onceEach}.
   */
  public InboxBatch insertEach(Connection connection, String group, Map<String, byte[]> contents)
      throws SQLException {
    return write(connection, checkedEntries(connection, group, contents));
  }

  /**
   * Returns the insert of a message's row on PostgreSQL, which fails for a duplicate. Not part of
   * the API.
   *
   * @param expectedTable the qualified name of the table that the insert must reach
   */
  public GuardedInsert guardedInsert(
      String group, String messageKey, byte[] content, String expectedTable) {
    check("group", group);
    check("message key", messageKey);
    String hash = InboxEntry.hashOf(content);
    return new GuardedInsert(
        guardedSql, List.of(expectedTable, group, messageKey, clock.millis(), hash));
  }

  private InboxBatch write(Connection connection, List<InboxEntry> entries) throws SQLException {
    return new InboxWriter(connection, table, clock.millis()).write(entries);
  }

  private static List<InboxEntry> checkedEntries(
      Connection connection, String group, Map<String, byte[]> contents) throws SQLException {
    if (contents.size() > MAX_BATCH_SIZE) {
      throw new IllegalArgumentException(
          "a batch may have " + MAX_BATCH_SIZE + " messages, not " + contents.size());
    }
    List<InboxEntry> entries = new ArrayList<>();
    contents.forEach((key, content) -> entries.add(InboxEntry.of(group, key, content)));
    for (InboxEntry entry : entries) {
      checkInsert(connection, entry);
    }
    return entries;
  }

  private static void checkInsert(Connection connection, InboxEntry entry) throws SQLException {
    check("group", entry.group());
    check("message key", entry.messageKey());
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "auto-commit is on, so changes could commit without the inbox record: switch"
              + " auto-commit off, or use once(DataSource, ...)");
    }
  }

  /**
   * Deletes the rows of previously processed messages, in batches. Keep rows for as long as a
   * duplicate can arrive, which is at most the retention of the messages. A row is deleted only if
   * it is old by both this machine's clock and the database's, because either clock may be wrong.
   *
   * @return the number of deleted rows
   */
  public int clean(DataSource database, Duration olderThan) throws SQLException {
    return new OldRowDeleter(table, clock).deleteAll(database, olderThan);
  }

  /**
   * Like {@link #clean(DataSource, Duration)}, for the rows of one group. Ends early if the thread
   * is interrupted.
   */
  public int clean(DataSource database, String group, Duration olderThan) throws SQLException {
    return new OldRowDeleter(table, clock).deleteOfGroup(database, group, olderThan, null);
  }

  /**
   * Like {@link #clean(DataSource, String, Duration)}, but skips the ages that an earlier call has
   * covered. Cleaning reads the rows of all groups within its ages, so this form suits a table in
   * which another group keeps its rows much longer.
   *
   * @param youngerThan older rows are neither read nor deleted
   */
  public int clean(DataSource database, String group, Duration olderThan, Duration youngerThan)
      throws SQLException {
    return new OldRowDeleter(table, clock).deleteOfGroup(database, group, olderThan, youngerThan);
  }

  /**
   * Returns the script that creates the table. Keys must be compared exactly. On MariaDB and MySQL,
   * whose string comparisons ignore trailing spaces, keys are therefore stored as UTF-8 bytes. An
   * unknown database gets a script with the types {@code varchar} and {@code bigint}.
   *
   * @param product the name that {@link java.sql.DatabaseMetaData#getDatabaseProductName} returns
   */
  public static String ddl(String product) {
    return Dialect.ddl(product, ApplicationTable.INBOX);
  }

  /**
   * Deletes a message's inbox row after its work has failed. Otherwise, if the caller committed
   * despite the failure, the redelivered message would be skipped as a duplicate.
   */
  private void deleteRow(Connection connection, InboxEntry entry) {
    try {
      String sql = "delete from " + table + " where consumer_group = ? and message_key = ?";
      Sql.on(connection).update(sql, entry.group(), entry.messageKey());
    } catch (SQLException e) {
      // The transaction is broken and can no longer be committed, so there is nothing to delete.
      rollBack(connection);
    }
  }

  /** Returns whether the rollback succeeded. Callers report the failure that required it. */
  private static boolean rollBack(Connection connection) {
    try {
      connection.rollback();
      return true;
    } catch (SQLException e) {
      return false;
    }
  }

  private static void check(String what, String value) {
    int length = value.length();
    if (length == 0 || length > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "the %s has %s characters (%s bytes), but must have 1 to %s"
              .formatted(
                  what, length, value.getBytes(StandardCharsets.UTF_8).length, MAX_CHARACTERS));
    }
  }
}
