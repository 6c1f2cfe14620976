package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.MessageIdGenerator;
import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The table {@code escrow_outbox}. A message is sent if and only if its row commits; an {@link
 * OutboxRelay} sends the committed rows. Immutable and thread-safe.
 */
public final class OutboxTable {
  private static final int DEFAULT_MAX_BODY_BYTES = 4 << 20;
  private static final MessageIdGenerator IDS = new MessageIdGenerator();
  private static final String PARAMETERS = "?, ?, ?, ?, ?, ?, ?, ?";
  private static final String VALUES = "values (" + PARAMETERS + ")";
  private static final String SCHEMA_OF_TABLE =
      "select current_database() || '.' || c.relnamespace::regnamespace::text from pg_catalog.pg_class c where c.oid = ";

  /** The options with which drivers and cloud connectors select a server, in place of the host. */
  private static final Pattern ADDRESS_OPTION =
      Pattern.compile(
          "[?&;]((?:pg)?(?:host|port)|cloudSqlInstance|alloydbInstanceName|socketFactoryArg|unixSocketPath|localSocket|junixsocket\\.file|tns_admin)=[^&;]*",
          Pattern.CASE_INSENSITIVE);

  private final TableSchema schema;
  private final int maxBodyBytes;
  private final String insertInto;

  private record NewRow(String messageId, List<Object> values) {}

  private OutboxTable(TableSchema schema, int maxBodyBytes) {
    this.schema = schema;
    this.maxBodyBytes = maxBodyBytes;
    this.insertInto =
        "insert into "
            + schema.qualify(ApplicationTable.OUTBOX)
            + " (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body) ";
  }

  /** Returns the table in the default schema of each connection. Executes no DDL. */
  public static OutboxTable create() {
    return new OutboxTable(TableSchema.DEFAULT, DEFAULT_MAX_BODY_BYTES);
  }

  /**
   * Returns the table in another schema; on MySQL and MariaDB, in another database.
   *
   * @param name a plain identifier, or null for the default schema of each connection
   */
  public OutboxTable inSchema(@Nullable String name) {
    return new OutboxTable(TableSchema.of(name), maxBodyBytes);
  }

  /** Returns a copy with another limit for bodies. The default is the servers' default, 4 MiB. */
  public OutboxTable withMaxBodyBytes(int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("the limit for bodies must be positive, not " + limit);
    }
    return new OutboxTable(schema, limit);
  }

  /**
   * Inserts a message with one statement, in the connection's transaction. Call {@link
   * OutboxRelay#wake} after the commit. The body array may be reused after this call.
   *
   * @return the id under which consumers receive the message
   * @throws IllegalArgumentException if a name, a size or the delivery time is invalid
   */
  public String send(Connection connection, Outgoing message) throws SQLException {
    NewRow row = rowOf(message);
    update(connection, insertInto + VALUES, row.values());
    return row.messageId();
  }

  /**
   * Like {@link #send}, for connections that may lead to the tables of several tenants.
   *
   * @param served tests whether a relay serves the table at a {@link #location}
   * @return empty if the table is not served; the transaction then has no row for the message
   */
  public Optional<OutboxReceipt> sendIfServed(
      Connection connection, Outgoing message, Predicate<String> served) throws SQLException {
    NewRow row = rowOf(message);
    OutboxDialect dialect = OutboxDialect.of(connection);
    if (dialect == OutboxDialect.POSTGRESQL) {
      return insertReturningLocation(connection, row, served);
    }
    if (dialect == OutboxDialect.MYSQL && schema.name().isEmpty()) {
      // A driver may have missed a USE statement, so the insert verifies the driver's catalog.
      String catalog = connection.getCatalog();
      String expected = locationOf(connection, catalog);
      List<@Nullable Object> values = new ArrayList<>(row.values());
      values.add(catalog);
      String sql = insertInto + "select " + PARAMETERS + " from dual where database() = ?";
      if (served.test(expected) && update(connection, sql, values) == 1) {
        return Optional.of(new OutboxReceipt(row.messageId(), expected));
      }
    }
    String location = location(connection);
    if (!served.test(location)) {
      return Optional.empty();
    }
    update(connection, insertInto + VALUES, row.values());
    return Optional.of(new OutboxReceipt(row.messageId(), location));
  }

  private Optional<OutboxReceipt> insertReturningLocation(
      Connection connection, NewRow row, Predicate<String> served) throws SQLException {
    String sql =
        insertInto + VALUES + " returning id, (" + SCHEMA_OF_TABLE + "escrow_outbox.tableoid)";
    try (PreparedStatement insert = connection.prepareStatement(sql)) {
      RelayConnection.bind(insert, row.values());
      try (ResultSet inserted = insert.executeQuery()) {
        inserted.next();
        String location = locationOf(connection, inserted.getString(2));
        if (served.test(location)) {
          return Optional.of(new OutboxReceipt(row.messageId(), location));
        }
        update(
            connection,
            "delete from " + name() + " where state = 'new' and id = ?",
            List.of(inserted.getLong(1)));
        return Optional.empty();
      }
    }
  }

  /**
   * Identifies the table that a connection writes to, with at most one query. The result consists
   * of the server's address in the connection's URL, and the table's schema. On PostgreSQL, the
   * table must exist.
   */
  public String location(Connection connection) throws SQLException {
    Optional<String> named = schema.name();
    String container =
        switch (OutboxDialect.of(connection)) {
          case POSTGRESQL -> queryText(connection, SCHEMA_OF_TABLE + "'" + name() + "'::regclass");
          case MYSQL ->
              named.isPresent() ? named.get() : queryText(connection, "select database()");
          case H2, ORACLE, SQL_SERVER ->
              Objects.toString(connection.getCatalog(), "")
                  + "."
                  + (named.isPresent() ? named.get() : connection.getSchema());
        };
    return locationOf(connection, container);
  }

  private static String locationOf(Connection connection, @Nullable String container)
      throws SQLException {
    String url = String.valueOf(connection.getMetaData().getURL());
    String base = before(before(url, '?'), ';');
    StringBuilder location = new StringBuilder(base.substring(base.lastIndexOf('@') + 1));
    Matcher option = ADDRESS_OPTION.matcher(url).region(base.length(), url.length());
    while (option.find()) {
      location.append(' ').append(url, option.start(1), option.end());
    }
    return location.append(' ').append(container).toString();
  }

  private static String before(String text, char separator) {
    int end = text.indexOf(separator);
    return end < 0 ? text : text.substring(0, end);
  }

  String name() {
    return schema.qualify(ApplicationTable.OUTBOX);
  }

  String relayTableName() {
    return name() + "_relay";
  }

  private NewRow rowOf(Outgoing message) {
    String given = Wire.properties(message);
    String id = PropertyCodec.find(given, PropertyCodec.ID).orElseGet(IDS::next);
    byte[] properties = PropertyCodec.with(given, PropertyCodec.ID, id).getBytes(UTF_8);
    long nowMs = ClientClock.SYSTEM.nowMs();
    try {
      MessageValidator.check(message.topic(), Wire.body(message).length, maxBodyBytes);
      MessageValidator.checkTransactional(given, nowMs);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(message + " cannot be sent: " + e.getMessage(), e);
    }
    long nonce = ClientClock.SYSTEM.random().nextLong();
    long keyHash =
        PropertyCodec.find(given, PropertyCodec.ORDERING_KEY)
            .map(key -> keyHash(message.topic(), key))
            .orElse(nonce);
    byte[] body = Wire.body(message);
    return new NewRow(
        id,
        List.of(nonce, id, message.topic(), keyHash, nowMs, (long) body.length, properties, body));
  }

  /** The hash is stored, so this function must never change. */
  static long keyHash(String topic, String orderingKey) {
    return UUID.nameUUIDFromBytes((topic + " " + orderingKey).getBytes(UTF_8))
        .getLeastSignificantBits();
  }

  private static int update(
      Connection connection, String sql, List<? extends @Nullable Object> values)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      RelayConnection.bind(statement, values);
      return statement.executeUpdate();
    }
  }

  private static String queryText(Connection connection, String sql) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql);
        ResultSet row = statement.executeQuery()) {
      row.next();
      return row.getString(1);
    }
  }
}
