package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.KeyRanges;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.jdbc.database.SqlReads;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.statement.StatementContext;

/** Reads table rows. All reads go to the database. */
final class JdbcTables implements Tables {

  /** The maximum number of keys in one statement. */
  private static final int MAX_KEYS_PER_QUERY = 512;

  private final SqlReads readers;
  private final String select;
  private final String nextName;

  /**
   * Creates a reader; {@code rows} is the name of the SQL table that holds the rows of all the
   * store's tables.
   */
  JdbcTables(SqlReads readers, String rows) {
    this.readers = readers;
    this.nextName =
        "select table_name from "
            + rows
            + " where table_name > ? order by table_name fetch first 1 rows only";
    this.select = "select row_key, row_value, version from " + rows + " ";
  }

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return readers.read(handle ->
        handle
            .select(select + "where table_name = ? and row_key = ?", table, key.toArray())
            .map(JdbcTables::row)
            .findFirst());
  }

  @Override
  public Map<Bytes, TableRow> getAll(String table, List<Bytes> keys) {
    Map<Bytes, TableRow> rows = HashMap.newHashMap(keys.size());
    for (int from = 0; from < keys.size(); from += MAX_KEYS_PER_QUERY) {
      List<byte[]> chunk = new ArrayList<>();
      keys.subList(from, Math.min(keys.size(), from + MAX_KEYS_PER_QUERY))
          .forEach(key -> chunk.add(key.toArray()));
      // Pads the list to a power of two, because drivers and databases cache a plan for each
      // distinct statement text.
      while (Integer.bitCount(chunk.size()) != 1) {
        chunk.add(chunk.getFirst());
      }
      readers
          .read(handle ->
              handle
                  .createQuery(select + "where table_name = :table and row_key in (<keys>)")
                  .bind("table", table)
                  .bindList("keys", chunk)
                  .map(JdbcTables::row)
                  .list())
          .forEach(row -> rows.put(row.key(), row));
    }
    return rows;
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    List<Object> values = new ArrayList<>(List.of(table, prefix.toArray()));
    String where = "where table_name = ? and row_key >= ? ";
    if (after.isPresent()) {
      where += "and row_key > ? ";
      values.add(after.get().toArray());
    }
    Optional<Bytes> end = KeyRanges.successor(prefix);
    if (end.isPresent()) {
      where += "and row_key < ? ";
      values.add(end.get().toArray());
    }
    values.add(limit);
    String page = select + where + "order by row_key fetch first ? rows only";
    return readers.read(
        handle -> handle.select(page, values.toArray()).map(JdbcTables::row).list());
  }

  @Override
  public List<String> names() {
    List<String> names = new ArrayList<>();
    // One query per table name, because a "distinct" would read every row.
    List<String> next = nameAfter("");
    while (!next.isEmpty()) {
      names.addAll(next);
      next = nameAfter(next.getFirst());
    }
    Collections.sort(names);
    return names;
  }

  private List<String> nameAfter(String table) {
    return readers.read(handle -> handle.select(nextName, table).mapTo(String.class).list());
  }

  private static TableRow row(ResultSet row, StatementContext context) throws SQLException {
    return new TableRow(
        Bytes.wrap(row.getBytes("row_key")),
        Bytes.wrap(row.getBytes("row_value")),
        row.getLong("version"));
  }
}
