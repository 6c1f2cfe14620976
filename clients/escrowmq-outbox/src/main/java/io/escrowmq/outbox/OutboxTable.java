package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.MessageIdGenerator;
import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.receiver.internal.ReplayableTransaction;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.KeepSentRow;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The table {@code escrow_outbox}. A message is sent if and only if its row commits; an {@link
 * OutboxRelay} sends the committed rows. Send through the instance with which the relay was
 * started: a send then throws {@link SQLException} if the table belongs to another cluster.
 * Thread-safe.
 */
public final class OutboxTable {
  static final String COLUMNS =
      "nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body";

  private static final MessageIdGenerator IDS = new MessageIdGenerator();
  private static final String PARAMETERS = "?, ?, ?, ?, ?, ?, ?, ?";

  private final TableSchema schema;
  private final long keepSentMs;
  private final String insertInto;

  private final String guardedSql;
  private final SendGuard guard = new SendGuard();

  private record NewRow(String messageId, List<Object> values, @Nullable Long keyHash) {}

  private OutboxTable(TableSchema schema, long keepSentMs) {
    this.schema = schema;
    this.keepSentMs = keepSentMs;
    this.insertInto =
        "insert into " + schema.qualify(ApplicationTable.OUTBOX) + " (" + COLUMNS + ") ";
    String guarded = GuardedInsert.guardedValue(schema.qualify(ApplicationTable.OUTBOX));
    this.guardedSql = insertInto + "values (" + guarded + PARAMETERS.substring(1) + ")";
  }

  /** Returns the table in the default schema of each connection. Executes no DDL. */
  public static OutboxTable create() {
    return new OutboxTable(TableSchema.DEFAULT, 0);
  }

  /**
   * Returns the table in another schema; on MySQL and MariaDB, in another database.
   *
   * @param name a plain identifier, or null for the default schema of each connection
   */
  public OutboxTable inSchema(@Nullable String name) {
    return new OutboxTable(TableSchema.of(name), keepSentMs);
  }

  /**
   * Returns a copy with another time than 24 hours for which {@code escrow_outbox_sent} keeps sent
   * batches. They are sent again if a broker's store goes back in time. The relay records the time
   * in the table, unless the table has a longer one, and the relays of all instances obey the
   * table. Only {@code mq table keep-sent} lowers the time.
   *
   * @param time from 1 second to 30 days; longer than the age of any backup that may be restored
   */
  public OutboxTable keepingSent(Duration time) {
    return new OutboxTable(schema, KeepSentRow.checkedMs(time));
  }

  /**
   * Inserts a message in the connection's transaction. Call {@link OutboxRelay#wake} after the
   * commit. The body array may be reused after this call.
   *
   * <p>A message with an ordering key locks that key until the transaction ends, so the messages of
   * a key leave in the order of their commits. {@code lastval()} and {@code LAST_INSERT_ID()} stay
   * as they were.
   *
   * @return the id under which consumers receive the message
   * @throws IllegalArgumentException if a name, a size or the delivery time is invalid
   */
  public String send(Connection connection, Outgoing message) throws SQLException {
    guard.check(this, connection);
    NewRow row = rowOf(message);
    SenderInsert.run(connection, this, row.values(), row.keyHash());
    return row.messageId();
  }

  /**
   * Like {@link #send}, as the last statement before the commit, for connections that may lead to
   * the tables of several tenants. Neither locks the ordering key nor restores the last generated
   * id.
   *
   * @param served tests whether a relay serves the table at a {@link #location}
   * @return empty if the table is not served; the transaction then has no row for the message
   */
  public Optional<OutboxReceipt> sendIfServed(
      Connection connection, Outgoing message, Predicate<String> served) throws SQLException {
    guard.check(this, connection);
    NewRow row = rowOf(message);
    Dialect dialect = Dialect.of(DatabaseVendor.of(connection));
    if (dialect == Dialect.POSTGRESQL) {
      return insertReturningLocation(connection, row, served);
    }
    if (dialect == Dialect.MYSQL && schema.name().isEmpty()) {
      // A driver may have missed a USE statement, so the insert verifies the driver's catalog.
      String catalog = connection.getCatalog();
      String expected = locationOf(connection, catalog);
      List<@Nullable Object> values = new ArrayList<>(row.values());
      values.add(catalog);
      String sql = insertSelecting() + " from dual where database() = ?";
      if (served.test(expected) && Sql.on(connection).update(sql, values.toArray()) > 0) {
        return Optional.of(new OutboxReceipt(row.messageId(), expected));
      }
    }
    String location = location(connection);
    if (!served.test(location)) {
      return Optional.empty();
    }
    Sql.on(connection).update(insertValues(), row.values().toArray());
    return Optional.of(new OutboxReceipt(row.messageId(), location));
  }

  /**
   * Like {@link #sendIfServed}, but returns the insert for PostgreSQL instead of running it. The
   * insert shares the message's body. Not part of the API.
   *
   * @param expectedTable the qualified name of the table that the insert must reach
   */
  public GuardedInsert guardedInsert(Connection connection, Outgoing message, String expectedTable)
      throws SQLException {
    guard.check(this, connection);
    List<Object> values = new ArrayList<>(rowOf(message).values());
    values.add(0, expectedTable);
    return new GuardedInsert(guardedSql, values);
  }

  /**
   * Makes messages that are written at the commit wait for any {@link #send} with their ordering
   * keys. Not part of the API.
   *
   * @return on PostgreSQL, the statements that must precede the inserts; elsewhere they have run,
   *     or {@link #awaitKeys} replaces them
   */
  public List<GuardedInsert> keyLocks(Connection connection, SortedSet<Long> keyHashes)
      throws SQLException {
    return keyHashes.isEmpty()
        ? List.of()
        : SenderInsert.lockForCommit(connection, this, keyHashes);
  }

  /** Like {@link #keyLocks}, after the inserts, for MySQL and MariaDB. Not part of the API. */
  public void awaitKeys(Connection connection, SortedSet<Long> keyHashes) throws SQLException {
    if (Dialect.of(connection) == Dialect.MYSQL) {
      SenderInsert.awaitHolders(connection, this, keyHashes);
    }
  }

  /** Returns the hashes of the messages' ordering keys. Not part of the API. */
  public static SortedSet<Long> keyHashes(List<Outgoing> messages) {
    SortedSet<Long> keyHashes = new TreeSet<>();
    for (Outgoing message : messages) {
      PropertyCodec.find(Wire.properties(message), PropertyCodec.ORDERING_KEY)
          .ifPresent(key -> keyHashes.add(keyHash(message.topic(), key)));
    }
    return keyHashes;
  }

  private Optional<OutboxReceipt> insertReturningLocation(
      Connection connection, NewRow row, Predicate<String> served) throws SQLException {
    String sql = insertValues() + " returning id, " + TableLocator.locationByOid("tableoid");
    Map.Entry<Long, String> inserted =
        Sql.on(connection)
            .query(sql, it -> Map.entry(it.getLong(1), it.getString(2)), row.values().toArray())
            .getFirst();
    String location = locationOf(connection, inserted.getValue());
    if (served.test(location)) {
      return Optional.of(new OutboxReceipt(row.messageId(), location));
    }
    Sql.on(connection)
        .update("delete from " + name() + " where state = 'new' and id = ?", inserted.getKey());
    return Optional.empty();
  }

  /**
   * Identifies the table that a connection writes to. The result consists of the server's address
   * in the connection's URL, and the table's schema. On PostgreSQL, the table must exist.
   */
  public String location(Connection connection) throws SQLException {
    return locationOf(connection, container(connection));
  }

  TableSchema schema() {
    return schema;
  }

  /**
   * Returns the reason why sends into the table at a {@link #location} are refused. Like a send,
   * waits up to 6 seconds for the first decision of a new relay.
   */
  public Optional<String> refusal(String location) {
    return guard.refusal(location);
  }

  /** Returns the table's database and schema. */
  String container(Connection connection) throws SQLException {
    return new TableLocator(schema, ApplicationTable.OUTBOX.tableName()).location(connection);
  }

  SendGuard guard() {
    return guard;
  }

  private static String locationOf(Connection connection, @Nullable String container)
      throws SQLException {
    return DatabaseLogin.of(connection).server() + " " + container;
  }

  String name() {
    return schema.qualify(ApplicationTable.OUTBOX);
  }

  /** Returns this instance's setting, or 0. {@link KeepSentPolicy} has the time that applies. */
  long keepSentMs() {
    return keepSentMs;
  }

  String insertValues() {
    return insertInto + "values (" + PARAMETERS + ")";
  }

  String insertSelecting() {
    return insertInto + "select " + PARAMETERS;
  }

  String sentTableName() {
    return name() + "_sent";
  }

  String relayTableName() {
    return name() + "_relay";
  }

  private NewRow rowOf(Outgoing message) {
    String given = Wire.properties(message);
    String id =
        PropertyCodec.find(given, PropertyCodec.ID)
            .or(() -> ReplayableTransaction.nextMessageId(message.topic()))
            .orElseGet(IDS::next);
    byte[] properties =
        guard.withSender(PropertyCodec.with(given, PropertyCodec.ID, id)).getBytes(UTF_8);
    long nowMs = ClientClock.SYSTEM.nowMs();
    try {
      MessageValidator.check(message.topic(), Wire.body(message).length);
      MessageValidator.checkTransactional(given, nowMs);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(message + " cannot be sent: " + e.getMessage(), e);
    }
    long nonce = ClientClock.SYSTEM.random().nextLong();
    Optional<Long> keyHash =
        PropertyCodec.find(given, PropertyCodec.ORDERING_KEY)
            .map(key -> keyHash(message.topic(), key));
    byte[] body = Wire.body(message);
    List<Object> values =
        List.of(
            nonce,
            id,
            message.topic(),
            keyHash.orElse(nonce),
            nowMs,
            (long) body.length,
            properties,
            body);
    return new NewRow(id, values, keyHash.orElse(null));
  }

  /** The hash is stored, so this function must never change. */
  static long keyHash(String topic, String orderingKey) {
    return UUID.nameUUIDFromBytes((topic + " " + orderingKey).getBytes(UTF_8))
        .getLeastSignificantBits();
  }
}
