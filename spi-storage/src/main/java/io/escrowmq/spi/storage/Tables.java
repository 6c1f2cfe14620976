package io.escrowmq.spi.storage;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Ordered byte-string tables for small state. Table names have 1 to 64 characters of {@code
 * [a-z0-9-]} and need no declaration. Keys have 1 to 1024 bytes, values up to 1 MiB. Thread-safe.
 * Reads may block for I/O.
 */
public interface Tables {

  /** The maximum key size in bytes. */
  int MAX_KEY_BYTES = 1024;

  /** The maximum value size in bytes. */
  int MAX_VALUE_BYTES = 1024 * 1024;

  /**
   * The row with this key.
   *
   * <p>Cost: a lookup.
   */
  Optional<TableRow> get(String table, Bytes key);

  /**
   * Returns the rows with these keys, omitting keys without a row. Each row is read as by {@link
   * #get}, so the result is not a consistent snapshot. An engine backed by a database should
   * override this loop.
   *
   * <p>Cost: a lookup for each key.
   */
  default Map<Bytes, TableRow> getAll(String table, List<Bytes> keys) {
    Map<Bytes, TableRow> rows = HashMap.newHashMap(keys.size());
    keys.forEach(key -> get(table, key).ifPresent(row -> rows.put(key, row)));
    return rows;
  }

  /**
   * Rows whose key begins with the prefix, in key order, beginning after the given key.
   *
   * <p>Cost: a page. Rows outside the prefix cost nothing.
   *
   * @param prefix {@link Bytes#EMPTY} for all rows
   */
  List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit);

  /**
   * Names of the tables that have rows, in order.
   *
   * <p>Cost: a page with one row of each table.
   */
  List<String> names();
}
