package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.rocksdb.files.StoredTables;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Applies the changes of a group's batches to table rows. Confined to the committer. */
final class TableRowWriter {

  private final RocksDbDatabase database;
  private final RocksDbCounters state;
  private final BatchBuffer out;

  /** The rows that this group has changed or read. */
  private final Map<Name, Optional<TableRow>> known = new HashMap<>();

  private record Name(String table, Bytes key) {}

  TableRowWriter(RocksDbDatabase database, RocksDbCounters state, BatchBuffer out) {
    this.database = database;
    this.state = state;
    this.out = out;
  }

  void put(Mutation.Put put) {
    TableRow row = new TableRow(put.key(), put.value(), state.nextVersion());
    known.put(new Name(put.table(), put.key()), Optional.of(row));
    out.put(
        database.number(StoreFamily.ROWS),
        RowKeys.row(put.table(), put.key()),
        StoredTables.encode(row.version(), row.value()));
  }

  void delete(Mutation.Delete delete) {
    known.put(new Name(delete.table(), delete.key()), Optional.empty());
    out.delete(database.number(StoreFamily.ROWS), RowKeys.row(delete.table(), delete.key()));
  }

  /** Clears the cached rows at the end of a group. */
  void stage() {
    known.clear();
  }

  /** Returns the row, including the changes of the group's earlier batches. */
  Optional<TableRow> find(String table, Bytes key) {
    return known.computeIfAbsent(
        new Name(table, key),
        name ->
            Optional.ofNullable(database.get(StoreFamily.ROWS, RowKeys.row(table, key)))
                .map(stored -> StoredTables.decode(key, stored)));
  }
}
