package io.escrowmq.spring.internal.sending;

import io.escrowmq.journal.Journal;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The starter's statements on the table {@code escrow_tx} that one connection reaches. {@link
 * Journal} describes the rows. Not thread-safe.
 */
final class JournalTable {

  static final String NAME = "escrow_tx";

  private static final String NAME_ROW = "journal:";
  private static final int MAX_KEYS_PER_STATEMENT = 500;

  private final Connection connection;
  private final String table;
  private final boolean postgres;
  private final Optional<String> schema;

  /** An SQL expression for the table's location; null if JDBC's catalog and schema are used. */
  private final @Nullable String locationSql;

  /** The result of {@link #insert}. */
  enum Insertion {
    WRITTEN,
    /** Written in a serializable transaction of PostgreSQL; see {@link #existingByInsert}. */
    WRITTEN_SERIALIZABLE,
    /** Nothing was written, because the connection reaches another table. */
    OTHER_LOCATION
  }

  JournalTable(DatabaseAccess database, Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    this.connection = connection;
    this.table = database.qualified(NAME);
    this.schema = database.schema().name();
    this.postgres = product.startsWith("PostgreSQL");
    if (postgres) {
      // The table need not be in the first schema of the search path.
      locationSql =
          "(select current_database() || '.' || relnamespace::regnamespace::text from pg_class where oid = '"
              + table
              + "'::regclass)";
    } else if (product.equals("MySQL") || product.equals("MariaDB")) {
      locationSql = schema.map(name -> "'" + name + "'").orElse("database()");
    } else {
      locationSql = null;
    }
  }

  /** Returns the connection's URL, with its parameters. Needs no round trip. */
  String url() throws SQLException {
    return String.valueOf(connection.getMetaData().getURL());
  }

  /** See {@link DatabaseAccess#login}; MySQL's driver needs a round trip. */
  String login() throws SQLException {
    return DatabaseAccess.login(connection);
  }

  /** Returns the database and schema of the table. */
  String location() throws SQLException {
    return locationSql == null
        ? connection.getCatalog()
            + "."
            + (schema.isPresent() ? schema.get() : connection.getSchema())
        : String.valueOf(query("select " + locationSql, List.of(), 0).get(0));
  }

  /** Returns the journal's names in ascending order; see {@link Journal#name}. */
  List<String> names() throws SQLException {
    String sql =
        "select tx_id from "
            + table
            + " where tx_id > 'journal' and tx_id < 'journam' and state = 'J'";
    return query(sql, List.of(), 0).stream()
        .map(row -> row.substring(NAME_ROW.length()))
        .sorted()
        .toList();
  }

  /** Gives the journal a new name, and returns the name. */
  String addName() throws SQLException {
    String name = JournalKeys.hash(UUID.randomUUID().toString()).substring(0, 12);
    update("insert into " + table + " (tx_id, state) values (?, 'J')", List.of(NAME_ROW + name));
    return name;
  }

  /** Writes the row {@code 'C'} in one round trip, if the table has the expected location. */
  Insertion insert(String key, String location) throws SQLException {
    String insert = "insert into " + table + " (tx_id, state) ";
    if (postgres) {
      List<String> isolation =
          query(
              insert
                  + "select ?, 'C' where "
                  + locationSql
                  + " = ? returning current_setting('transaction_isolation')",
              List.of(key, location),
              0);
      if (isolation.isEmpty()) {
        return Insertion.OTHER_LOCATION;
      }
      return isolation.contains("serializable")
          ? Insertion.WRITTEN_SERIALIZABLE
          : Insertion.WRITTEN;
    }
    boolean written =
        locationSql == null
            ? location().equals(location) && update(insert + "values (?, 'C')", List.of(key)) > 0
            : update(
                    insert
                        + "select ?, 'C' from dual where cast("
                        + locationSql
                        + " as binary) = ?",
                    List.of(key, location))
                > 0;
    return written ? Insertion.WRITTEN : Insertion.OTHER_LOCATION;
  }

  /** Returns the keys for which the connection sees a row {@code 'C'}. */
  Set<String> existing(List<String> keys) throws SQLException {
    Set<String> found = new HashSet<>();
    for (List<String> part : parts(keys)) {
      found.addAll(
          query(
              "select tx_id from "
                  + table
                  + " where state = 'C' and tx_id in ("
                  + repeat("?", part)
                  + ")",
              part,
              0));
    }
    return found;
  }

  /**
   * Like {@link #existing}, for the own rows of a serializable transaction of PostgreSQL. There, a
   * query would take a predicate lock on the index page into which all senders insert, and cause
   * serialization failures. This method instead inserts a row {@code 'R'} for each missing key.
   */
  Set<String> existingByInsert(List<String> keys) throws SQLException {
    Set<String> found = new HashSet<>(keys);
    for (List<String> part : parts(keys)) {
      query(
              "insert into "
                  + table
                  + " (tx_id, state) values "
                  + repeat("(?, 'R')", part)
                  + " on conflict do nothing returning tx_id",
              part,
              0)
          .forEach(found::remove);
    }
    return found;
  }

  /** Returns the first keys between two exclusive bounds. */
  List<String> keysBetween(String after, String before, int limit) throws SQLException {
    String sql = "select tx_id from " + table + " where tx_id > ? and tx_id < ? order by tx_id";
    return query(
        locationSql == null ? sql : sql + " limit " + limit, List.of(after, before), limit);
  }

  void delete(List<String> keys) throws SQLException {
    for (List<String> part : parts(keys)) {
      update("delete from " + table + " where tx_id in (" + repeat("?", part) + ")", part);
    }
  }

  private static String repeat(String text, List<String> keys) {
    return String.join(", ", Collections.nCopies(keys.size(), text));
  }

  private static List<List<String>> parts(List<String> keys) {
    List<List<String>> parts = new ArrayList<>();
    for (int from = 0; from < keys.size(); from += MAX_KEYS_PER_STATEMENT) {
      parts.add(keys.subList(from, Math.min(from + MAX_KEYS_PER_STATEMENT, keys.size())));
    }
    return parts;
  }

  private List<String> query(String sql, List<String> parameters, int maxRows) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(statement, parameters);
      statement.setMaxRows(maxRows);
      List<String> values = new ArrayList<>();
      try (ResultSet rows = statement.executeQuery()) {
        while (rows.next()) {
          values.add(rows.getString(1));
        }
      }
      return values;
    }
  }

  private int update(String sql, List<String> parameters) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(statement, parameters);
      return statement.executeUpdate();
    }
  }

  private static void bind(PreparedStatement statement, List<String> parameters)
      throws SQLException {
    for (int i = 0; i < parameters.size(); i++) {
      statement.setString(i + 1, parameters.get(i));
    }
  }
}
