package io.escrowmq.job.worker.delivery;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.PreparedBatch;

/** The database table into which the rows of an SQL job's table are delivered. Thread-safe. */
final class TargetTable {
  private final DeliveredTable table;
  private final DatabaseProduct product;
  private final String name;
  private final List<TargetColumn> columns;
  private final List<String> defects = new CopyOnWriteArrayList<>();
  private final Map<TableDeclaration, Map<String, TargetColumn>> mappings =
      new ConcurrentHashMap<>();

  TargetTable(DeliveredTable table, DatabaseProduct product, List<TargetColumn> columns) {
    this.table = table;
    this.product = product;
    this.name = table.delivery().targetTable();
    this.columns = columns;
  }

  /**
   * Reads a table's columns. PostgreSQL, MariaDB and MySQL then keep the table from being altered
   * until the transaction ends.
   *
   * @param name a plain identifier from the destinations file, optionally with a schema
   */
  static List<TargetColumn> describe(Connection connection, DatabaseProduct product, String name)
      throws SQLException {
    // On PostgreSQL, a prepared statement would fail after a change of the table.
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("select * from " + name + " where 1 = 0")) {
      ResultSetMetaData metadata = rows.getMetaData();
      List<TargetColumn> columns = new ArrayList<>();
      for (int i = 1; i <= metadata.getColumnCount(); i++) {
        columns.add(TargetColumn.of(metadata, i, product));
      }
      return columns;
    }
  }

  List<TargetColumn> columns() {
    return columns;
  }

  List<String> defects() {
    return List.copyOf(defects);
  }

  /**
   * Returns the script's key columns in the database's order, which no change of the script
   * affects.
   */
  List<String> keyColumns() {
    return table.output().primaryKey().stream()
        .sorted(Comparator.comparingInt(it -> columns.indexOf(require(it))))
        .toList();
  }

  /** Throws if the table lacks the unique key, or if an updating query has no primary key. */
  void checkKey(Connection connection) throws SQLException {
    List<String> key = keyColumns().stream().map(it -> require(it).name()).toList();
    if (table.output().updating() && key.isEmpty()) {
      throw DeliveryException.outage(
          "the query updates its results, so every intermediate result would become a row of table %s. Declare the result's key as the PRIMARY KEY in the script, or aggregate in windows"
              .formatted(name));
    }
    if (!key.isEmpty() && !uniqueKeys(connection, product, name).contains(Set.copyOf(key))) {
      throw DeliveryException.outage(
          "table %s has no primary key or unique index on (%s), which the upsert needs. Create one"
              .formatted(name, String.join(", ", key)));
    }
  }

  /**
   * Returns the database's column for each column of a declaration.
   *
   * @throws DeliveryException if a column is missing or may change values: an outage for the
   *     current declaration, and a rejection for a former one
   */
  Map<String, TargetColumn> mapping(TableDeclaration declaration) {
    try {
      return mappings.computeIfAbsent(declaration, this::map);
    } catch (DeliveryException e) {
      throw declaration.untilMs() == Long.MAX_VALUE
          ? e
          : DeliveryException.rejected(
              "undelivered results have a former declaration, and need their columns until they have been delivered; to rename a column, keep its expression. For these results, "
                  + e.getMessage());
    }
  }

  private Map<String, TargetColumn> map(TableDeclaration declaration) {
    Map<String, TargetColumn> mapping = new LinkedHashMap<>();
    for (TableDeclaration.DeclaredColumn column : declaration.columns()) {
      if (!column.dropped() || find(column.target()).isPresent()) {
        TargetColumn target = require(column.target());
        checkType(column.type(), target);
        mapping.put(column.target(), target);
      }
    }
    return mapping;
  }

  private void checkType(String type, TargetColumn target) {
    if (target.preserves(type, product)) {
      return;
    }
    String cause =
        "column %s of table %s has the type %s, which would round, change or reject values of %s. Change the column's type, or declare a matching type and CAST the values in the script"
            .formatted(target.name(), name, target.describeType(), type);
    // No release has delivered decimals to a column that rounds them.
    if (!table.predatesChecks()
        || (type.startsWith("DECIMAL") && target.family() != TargetColumn.Family.JSON)) {
      throw DeliveryException.outage(cause);
    }
    defects.add(cause);
  }

  /**
   * Writes the rows in order. A column that a row's declaration lacks keeps its value or default.
   */
  void write(Handle handle, List<DeliveredRow> rows) {
    for (int from = 0; from < rows.size(); ) {
      TableDeclaration declaration = rows.get(from).declaration();
      List<DeliveredRow> alike =
          rows.stream().skip(from).takeWhile(it -> it.declaration().equals(declaration)).toList();
      write(handle, mapping(declaration), alike);
      from += alike.size();
    }
  }

  private void write(Handle handle, Map<String, TargetColumn> mapping, List<DeliveredRow> rows) {
    String statement =
        product.writeStatement(
            name,
            mapping.values().stream().map(it -> product.quote(it.name())).toList(),
            keyColumns().stream().map(it -> product.quote(require(it).name())).toList(),
            !table.predatesChecks());
    try (PreparedBatch batch = handle.prepareBatch(statement)) {
      for (DeliveredRow row : rows) {
        int position = 0;
        for (Map.Entry<String, TargetColumn> column : mapping.entrySet()) {
          batch.bind(position++, column.getValue().argument(row.values().get(column.getKey())));
        }
        batch.add();
      }
      batch.execute();
    }
  }

  private Optional<TargetColumn> find(String column) {
    return columns.stream()
        .filter(it -> it.name().equalsIgnoreCase(column))
        .max(Comparator.comparing(it -> it.name().equals(column)));
  }

  TargetColumn require(String column) {
    return find(column)
        .orElseThrow(() ->
            DeliveryException.outage(
                "table %s has no column %s. Its columns are %s"
                    .formatted(name, column, columns.stream().map(TargetColumn::name).toList())));
  }

  private static List<Set<String>> uniqueKeys(
      Connection connection, DatabaseProduct product, String name) throws SQLException {
    DatabaseMetaData metadata = connection.getMetaData();
    String stored =
        metadata.storesUpperCaseIdentifiers()
            ? name.toUpperCase(Locale.ROOT)
            : metadata.storesLowerCaseIdentifiers() ? name.toLowerCase(Locale.ROOT) : name;
    int dot = stored.indexOf('.');
    String schema = dot < 0 ? null : stored.substring(0, dot);
    String catalog =
        product == DatabaseProduct.MARIADB && schema != null ? schema : connection.getCatalog();
    Map<String, Set<String>> keys = new HashMap<>();
    try (ResultSet rows =
        metadata.getIndexInfo(catalog, schema, stored.substring(dot + 1), true, true)) {
      while (rows.next()) {
        keys.computeIfAbsent(
                rows.getString("TABLE_SCHEM") + "." + rows.getString("INDEX_NAME"),
                _ -> new HashSet<>())
            .add(rows.getString("COLUMN_NAME"));
      }
    }
    return List.copyOf(keys.values());
  }
}
