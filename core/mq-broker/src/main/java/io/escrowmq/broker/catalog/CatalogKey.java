package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Identifies an object of the catalog by the table and key of its rows. */
record CatalogKey(String table, String name) implements Comparable<CatalogKey> {
  boolean is(CatalogKind<?> kind) {
    return table.equals(kind.table());
  }

  /** Reads the object's present row in a shard's tables. Blocks. */
  Optional<Bytes> rowIn(Tables tables) {
    return tables.get(table, Bytes.utf8(name)).map(TableRow::value);
  }

  /** Reads a shard's present rows of all kinds. Blocks. */
  static Map<CatalogKey, Bytes> allRowsIn(Tables tables) {
    Map<CatalogKey, Bytes> rows = new TreeMap<>();
    for (CatalogKind<?> kind : CatalogKind.ALL) {
      TableScan.all(tables, kind.table())
          .forEach(row -> rows.put(kind.key(row.key().asUtf8()), row.value()));
    }
    return rows;
  }

  @Override
  public int compareTo(CatalogKey other) {
    return table.equals(other.table) ? name.compareTo(other.name) : table.compareTo(other.table);
  }
}
