package io.escrowmq.links;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads and writes the table rows and audit records of links. Thread-safe; blocks. */
final class LinkTables {

  private static final int ROW_VERSION = 1;

  private final Storage storage;
  private final StoredAuditLog audit;

  LinkTables(Storage storage, StoredAuditLog audit) {
    this.storage = storage;
    this.audit = audit;
  }

  Mutation audit(String action, String site, Map<String, ?> details) {
    return audit.record(action, site, Map.of(), details);
  }

  void write(List<Mutation> mutations) {
    StoreWrites.inChunks(storage, mutations);
  }

  Optional<TableRow> row(String table, String key) {
    return storage.tables().get(table, Bytes.utf8(key));
  }

  List<TableRow> rows(String table, String keyPrefix) {
    return TableScan.all(storage.tables(), table, Bytes.utf8(keyPrefix));
  }

  List<Mutation> deletions(String table, String keyPrefix) {
    return rows(table, keyPrefix).stream()
        .<Mutation>map(it -> new Mutation.Delete(table, it.key()))
        .toList();
  }

  static Mutation.Put put(String table, String key, Consumer<ByteWriter> value) {
    ByteWriter out = new ByteWriter().int8(ROW_VERSION);
    value.accept(out);
    return new Mutation.Put(table, Bytes.utf8(key), Bytes.wrap(out.toArray()));
  }

  static ByteReader valueOf(TableRow row) {
    ByteReader in = ByteReader.ofRow("the link row " + row.key().asUtf8(), row.value().toArray());
    int _ = in.rowVersion(ROW_VERSION);
    return in;
  }
}
