package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The key of a row of the table {@code catalog}. Rows sort by version, so one scan finds the
 * changes since any version.
 *
 * @param part numbers the rows of an entry that exceeds one row
 */
record EntryRowKey(long catalogId, long version, CatalogKey key, int part) {
  static EntryRowKey decode(Bytes bytes) {
    ByteReader in = ByteReader.ofRow("a key of the catalog", bytes.toArray());
    return new EntryRowKey(
        in.int64(), in.int64(), new CatalogKey(in.text(), in.text()), in.int32());
  }

  /** Returns the rows of all later versions. Blocks. */
  static Stream<TableRow> rowsAfter(Tables tables, long catalogId, long version, int pageSize) {
    Bytes prefix = Bytes.wrap(new ByteWriter().int64(catalogId).toArray());
    Bytes start = Bytes.wrap(new ByteWriter().int64(catalogId).int64(version + 1).toArray());
    return TableScan.rows(tables, CatalogStore.TABLE, prefix, Optional.of(start), pageSize);
  }

  Bytes encode() {
    return Bytes.wrap(
        new ByteWriter()
            .int64(catalogId)
            .int64(version)
            .text(key.table())
            .text(key.name())
            .int32(part)
            .toArray());
  }
}
