package io.escrowmq.inbox;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.HandledRows;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * <p>With the light client, use {@code InboxReceiver}, which also repairs a restore of the
 * database. An inbox refuses the client's plain listeners, unless it is {@link
 * #withoutCheckpoints}.
 *
 * <p>While one transaction processes a message, the table's primary key makes another transaction
 * with the same key wait. If the first transaction rolls back, the second processes the message.
 *
 * <p>If the work catches an SQL error after which the database has rolled the transaction back,
 * {@code once} throws an {@link SQLException}; see {@link InboxBatch#verify}. The connection that
 * the work receives refuses to commit.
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
  private final Clock clock;
  private final boolean needsCheckpoints;

  private Inbox(String table, Clock clock, boolean needsCheckpoints) {
    this.needsCheckpoints = needsCheckpoints;
    this.table = table;
    this.clock = clock;
  }

  /**
   * Returns an inbox that uses the table {@code escrow_inbox} in the connection's default schema.
   */
  public static Inbox create() {
    return new Inbox("escrow_inbox", Clock.systemUTC(), true);
  }

  /**
   * Returns an inbox that uses the table {@code escrow_inbox} in the given schema.
   *
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public static Inbox inSchema(String schema) {
    return new Inbox(
        TableSchema.of(schema).qualify(ApplicationTable.INBOX), Clock.systemUTC(), true);
  }

  /** Returns a copy with another clock, for tests. */
  Inbox withClock(Clock changed) {
    return new Inbox(table, changed, needsCheckpoints);
  }

  /**
   * Returns a copy that also works in a listener of {@code EscrowClient.listen}: for Apache
   * RocketMQ, or for several databases in one group. A restore of the database then loses the
   * effects of acknowledged messages unnoticed.
   */
  public Inbox withoutCheckpoints() {
    return new Inbox(table, clock, false);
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
    return WorkTransaction.<Boolean, X>run(
        database, it -> once(it, group, messageKey, content, work), () -> {});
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
    InboxBatch row = insertEach(connection, group, Map.of(messageKey, content));
    if (row.newKeys().isEmpty()) {
      return false;
    }
    try (Reset _ = WorkTransaction.suspendTimeout(connection)) {
      work.on(WorkTransaction.guard(connection));
    } catch (Exception | Error e) { // any exception of the application
      deleteRow(connection, group, messageKey, e);
      throw e;
    }
    try {
      row.verify(connection);
    } catch (SQLException e) {
      // A caller that commits despite the exception must store no part of the work.
      rollBack(connection, e);
      throw e;
    }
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
    try {
      InboxBatch rows = new InboxWriter(connection, table, clock.millis()).write(entries);
      List<String> keys = contents.keySet().stream().filter(rows.newKeys()::contains).toList();
      if (!keys.isEmpty()) {
        work.on(WorkTransaction.guard(connection), keys);
        rows.verify(connection);
      }
      return keys;
    } catch (Exception | Error e) { // any exception of the application
      rollBack(connection, e);
      throw e;
    }
  }

  /**
   * Inserts the rows of several messages in the connection's open transaction. After the work, call
   * {@link InboxBatch#verify} and commit; after any failure, roll back. The parameters and
   * exceptions are those of {@link #onceEach}.
   */
  public InboxBatch insertEach(Connection connection, String group, Map<String, byte[]> contents)
      throws SQLException {
    return new InboxWriter(connection, table, clock.millis())
        .write(checkedEntries(connection, group, contents));
  }

  /**
   * Returns the insert of one row for PostgreSQL, which fails for a duplicate. Not part of the API.
   *
   * @param expectedTable the qualified name of the table that the insert must reach
   */
  public GuardedInsert guardedInsert(
      String group, String messageKey, byte[] content, String expectedTable) {
    InboxEntry entry = InboxEntry.of(group, messageKey, content);
    return new GuardedInsert(
        "insert into "
            + table
            + " (consumer_group, message_key, processed_at_ms, content_hash) values ("
            + GuardedInsert.guardedValue(table)
            + ", ?, ?, ?)",
        List.of(
            expectedTable,
            group,
            messageKey,
            clock.millis(),
            Objects.requireNonNull(entry.contentHash())));
  }

  /** Returns the rows that dead-letter handlers write into this inbox. Not part of the API. */
  public HandledRows handledRows() {
    return new HandledRows(table, clock);
  }

  private List<InboxEntry> checkedEntries(
      Connection connection, String group, Map<String, byte[]> contents) throws SQLException {
    if (needsCheckpoints) {
      PlainListenerGuard.check();
    }
    if (contents.size() > MAX_BATCH_SIZE) {
      throw new IllegalArgumentException(
          "a batch may have " + MAX_BATCH_SIZE + " messages, not " + contents.size());
    }
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "auto-commit is on, so changes could commit without the inbox record: switch"
              + " auto-commit off, or use once(DataSource, ...)");
    }
    return contents.entrySet().stream()
        .map(it -> InboxEntry.of(group, it.getKey(), it.getValue()))
        .toList();
  }

  /**
   * Deletes the rows of previously processed messages, in batches. Keep rows for as long as a
   * duplicate can arrive, which is at most the retention of the messages. A row is deleted only if
   * it is old by both this machine's clock and the database's, because either clock may be wrong.
   *
   * @return the number of deleted rows
   */
  public int clean(DataSource database, Duration olderThan) throws SQLException {
    return new OldRowDeleter(table, clock).delete(database, null, olderThan, null);
  }

  /**
   * Like {@link #clean(DataSource, Duration)}, for the rows of one group. Ends early if the thread
   * is interrupted.
   */
  public int clean(DataSource database, String group, Duration olderThan) throws SQLException {
    return new OldRowDeleter(table, clock).delete(database, group, olderThan, null);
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
    return new OldRowDeleter(table, clock).delete(database, group, olderThan, youngerThan);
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
  private void deleteRow(Connection connection, String group, String key, Throwable failure) {
    try {
      String sql = "delete from " + table + " where consumer_group = ? and message_key = ?";
      Sql.on(connection).update(sql, group, key);
    } catch (SQLException e) {
      // The transaction is broken and can no longer be committed, so there is nothing to delete.
      rollBack(connection, failure);
    }
  }

  private static void rollBack(Connection connection, Throwable failure) {
    try {
      connection.rollback();
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }
}
