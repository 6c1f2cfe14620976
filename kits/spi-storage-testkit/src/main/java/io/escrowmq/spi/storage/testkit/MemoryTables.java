package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Reads table rows. */
record MemoryTables(MemoryStoreLock storeLock, MemoryContents contents) implements Tables {
  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return storeLock.withLock(() -> Optional.ofNullable(rows(table).get(key)));
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    return storeLock.withLock(() ->
        rows(table)
            .tailMap(after.filter(it -> it.compareTo(prefix) > 0).orElse(prefix))
            .values()
            .stream()
            .takeWhile(row -> row.key().startsWith(prefix))
            .filter(row -> after.isEmpty() || row.key().compareTo(after.get()) > 0)
            .limit(limit)
            .toList());
  }

  @Override
  public List<String> names() {
    return storeLock.withLock(() ->
        contents.tables.entrySet().stream()
            .filter(table -> !table.getValue().isEmpty())
            .map(Map.Entry::getKey)
            .sorted()
            .toList());
  }

  private NavigableMap<Bytes, TableRow> rows(String table) {
    NavigableMap<Bytes, TableRow> rows = contents.tables.get(table);
    return rows == null ? new TreeMap<>() : rows;
  }
}
