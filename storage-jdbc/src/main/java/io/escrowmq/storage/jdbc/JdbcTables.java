package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.jdbc.database.SqlReads;
import io.escrowmq.storage.jdbc.writing.RowQueries;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads table rows. All reads go to the database. */
final class JdbcTables implements Tables {

  /** The maximum number of keys in one statement. */
  private static final int MAX_KEYS_PER_QUERY = 256;

  private final SqlReads readers;
  private final RowQueries queries;

  JdbcTables(SqlReads readers, RowQueries queries) {
    this.readers = readers;
    this.queries = queries;
  }

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return read(table, List.of(key)).stream().findFirst();
  }

  @Override
  public Map<Bytes, TableRow> getAll(String table, List<Bytes> keys) {
    Map<Bytes, TableRow> rows = HashMap.newHashMap(keys.size());
    for (int from = 0; from < keys.size(); from += MAX_KEYS_PER_QUERY) {
      read(table, keys.subList(from, Math.min(keys.size(), from + MAX_KEYS_PER_QUERY)))
          .forEach(row -> rows.put(row.key(), row));
    }
    return rows;
  }

  private List<TableRow> read(String table, List<Bytes> keys) {
    return readers.read(handle ->
        queries
            .byKeys(handle, "row_key, row_value, version", table, keys)
            .mapTo(TableRow.class)
            .list());
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    List<TableRow> page =
        readers.read(handle ->
            queries.page(handle, table, prefix, after, limit).mapTo(TableRow.class).list());
    return page.stream().sorted(Comparator.comparing(TableRow::key)).toList();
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
    return readers.read(handle -> queries.nameAfter(handle, table).mapTo(String.class).list());
  }
}
