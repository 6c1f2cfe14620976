package io.escrowmq.storage.ignite;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.ignite.table.Tuple;

/** The rows that one group writes and deletes; no key may be in both sets. Not thread-safe. */
record RowChanges(
    String store,
    SortedMap<IgniteTable, List<Tuple>> upserts,
    SortedMap<IgniteTable, List<Tuple>> deletes) {

  RowChanges(String store) {
    this(store, new TreeMap<>(), new TreeMap<>());
  }

  /** Adds a row, whose other columns the caller sets. */
  Tuple upsert(IgniteTable table, Object... key) {
    return add(upserts, table, key);
  }

  void delete(IgniteTable table, Object... key) {
    var _ = add(deletes, table, key);
  }

  Set<IgniteTable> tables() {
    Set<IgniteTable> tables = new HashSet<>(upserts.keySet());
    tables.addAll(deletes.keySet());
    return tables;
  }

  int size() {
    return Stream.concat(upserts.values().stream(), deletes.values().stream())
        .mapToInt(List::size)
        .sum();
  }

  private Tuple add(Map<IgniteTable, List<Tuple>> rows, IgniteTable table, Object[] key) {
    Tuple row = table.key(store, key);
    rows.computeIfAbsent(table, _ -> new ArrayList<>()).add(row);
    return row;
  }
}
