package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.KeyRanges;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.jdbc.database.SqlReads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.Query;

/** Reads table rows. All reads go to the database. */
final class JdbcTables implements Tables {

  /** The maximum number of keys in one statement. */
  private static final int MAX_KEYS_PER_QUERY = 512;

  private static final String GET =
      """
      select row_key, row_value, version from <rows>
      where table_name = :table and row_key = :key\
      """;

  private static final String GET_ALL =
      """
      select row_key, row_value, version from <rows>
      where table_name = :table and row_key in (<keys>)\
      """;

  private static final String SCAN_TO_END =
      """
      select row_key, row_value, version from <rows>
      where table_name = :table and row_key <above> :from
      order by row_key fetch first :limit rows only\
      """;

  private static final String SCAN_RANGE =
      """
      select row_key, row_value, version from <rows>
      where table_name = :table and row_key <above> :from and row_key < :end
      order by row_key fetch first :limit rows only\
      """;

  private static final String NEXT_NAME =
      """
      select table_name from <rows> where table_name > :table
      order by table_name fetch first 1 rows only\
      """;

  private final SqlReads readers;
  private final String sqlTable;

  /**
   * Creates a reader; {@code sqlTable} is the name of the SQL table that holds the rows of all the
   * store's tables.
   */
  JdbcTables(SqlReads readers, String sqlTable) {
    this.readers = readers;
    this.sqlTable = sqlTable;
  }

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return readers.read(handle ->
        query(handle, GET, table).bind("key", key.toArray()).mapTo(TableRow.class).findFirst());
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
              query(handle, GET_ALL, table).bindList("keys", chunk).mapTo(TableRow.class).list())
          .forEach(row -> rows.put(row.key(), row));
    }
    return rows;
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    Optional<Bytes> previous = after.filter(key -> key.compareTo(prefix) >= 0);
    Optional<Bytes> end = KeyRanges.successor(prefix);
    return readers.read(handle -> {
      Query scan =
          end.isPresent()
              ? query(handle, SCAN_RANGE, table).bind("end", end.get().toArray())
              : query(handle, SCAN_TO_END, table);
      return scan.define("above", previous.isPresent() ? ">" : ">=")
          .bind("from", previous.orElse(prefix).toArray())
          .bind("limit", limit)
          .mapTo(TableRow.class)
          .list();
    });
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
    return readers.read(handle -> query(handle, NEXT_NAME, table).mapTo(String.class).list());
  }

  private Query query(Handle handle, String sql, String table) {
    return handle.createQuery(sql).define("rows", sqlTable).bind("table", table);
  }
}
