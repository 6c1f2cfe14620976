package io.escrowmq.job.worker.delivery;

import io.escrowmq.sql.SqlColumn;
import io.escrowmq.sql.SqlOutput;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.argument.Argument;
import org.jdbi.v3.core.statement.PreparedBatch;
import org.jspecify.annotations.Nullable;

/**
 * The database table into which the rows of an SQL job's table are delivered.
 *
 * @param columns the database's columns, in the order of the script's columns
 */
record TargetTable(String statement, List<TargetColumn> columns) {
  private static final Pattern DECIMAL_TYPE = Pattern.compile("DECIMAL\\(\\d+, ?(\\d+)\\)");

  /** A column as the database describes it. */
  record TargetColumn(String name, int jdbcType, String typeName, int precision, int scale) {
    /**
     * Whether the column may round a value with this many decimal places. Databases round such
     * values without an error.
     */
    boolean roundsDecimals(int decimals) {
      return switch (jdbcType) {
        case Types.DECIMAL, Types.NUMERIC -> precision > 0 && scale < decimals;
        case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> decimals > 0;
        case Types.REAL, Types.FLOAT, Types.DOUBLE -> true;
        default -> false;
      };
    }

    /**
     * Converts a value to a statement argument. An {@link Instant} is written as UTC, also into a
     * column without a time zone.
     */
    Argument argument(@Nullable Object value) {
      boolean zoned = jdbcType == Types.TIMESTAMP_WITH_TIMEZONE || typeName.equals("timestamptz");
      Object bound =
          value instanceof Instant time
              ? (zoned
                  ? time.atOffset(ZoneOffset.UTC)
                  : LocalDateTime.ofInstant(time, ZoneOffset.UTC))
              : value;
      return (position, statement, _) -> statement.setObject(position, bound);
    }
  }

  /**
   * Reads the table's definition from the database.
   *
   * @param name a plain identifier from the destinations file, optionally with a schema
   * @throws DeliveryException if the table lacks a column or the unique key, or would round
   *     decimals, or if an updating query has no primary key
   */
  static TargetTable resolve(Handle handle, DatabaseProduct product, String name, SqlOutput output)
      throws SQLException {
    if (output.updating() && output.primaryKey().isEmpty()) {
      throw DeliveryException.outage(
          "the query updates its results, so every intermediate result would become a row of table %s. Declare the result's key as the PRIMARY KEY in the script, or aggregate in windows"
              .formatted(name));
    }
    List<TargetColumn> existing =
        handle
            .createQuery("select * from " + name + " where 1 = 0")
            .scanResultSet((rows, _) -> describe(rows.get().getMetaData()));
    List<TargetColumn> columns = new ArrayList<>();
    for (SqlColumn column : output.columns()) {
      TargetColumn target = find(existing, name, column.name());
      Matcher decimal = DECIMAL_TYPE.matcher(column.type());
      if (decimal.matches() && target.roundsDecimals(Integer.parseInt(decimal.group(1)))) {
        throw DeliveryException.outage(
            "column %s of table %s would round values of %s. Change the column's type, or CAST the values in the script"
                .formatted(target.name(), name, column.type()));
      }
      columns.add(target);
    }
    List<String> key =
        output.primaryKey().stream().map(it -> find(columns, name, it).name()).toList();
    if (!key.isEmpty()
        && !uniqueKeys(handle.getConnection(), product, name).contains(Set.copyOf(key))) {
      throw DeliveryException.outage(
          "table %s has no primary key or unique index on (%s), which the upsert needs. Create one"
              .formatted(name, String.join(", ", key)));
    }
    return new TargetTable(
        product.writeStatement(
            name,
            columns.stream().map(it -> product.quote(it.name())).toList(),
            key.stream().map(product::quote).toList()),
        columns);
  }

  void write(Handle handle, List<List<@Nullable Object>> rows) {
    try (PreparedBatch batch = handle.prepareBatch(statement)) {
      for (List<@Nullable Object> row : rows) {
        for (int i = 0; i < columns.size(); i++) {
          batch.bind(i, columns.get(i).argument(row.get(i)));
        }
        batch.add();
      }
      batch.execute();
    }
  }

  private static List<TargetColumn> describe(ResultSetMetaData metadata) throws SQLException {
    List<TargetColumn> columns = new ArrayList<>();
    for (int i = 1; i <= metadata.getColumnCount(); i++) {
      columns.add(
          new TargetColumn(
              metadata.getColumnName(i),
              metadata.getColumnType(i),
              metadata.getColumnTypeName(i),
              metadata.getPrecision(i),
              metadata.getScale(i)));
    }
    return columns;
  }

  private static TargetColumn find(List<TargetColumn> columns, String table, String name) {
    return columns.stream()
        .filter(it -> it.name().equalsIgnoreCase(name))
        .max(Comparator.comparing(it -> it.name().equals(name)))
        .orElseThrow(() ->
            DeliveryException.outage(
                "table %s has no column %s. Its columns are %s"
                    .formatted(table, name, columns.stream().map(TargetColumn::name).toList())));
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
