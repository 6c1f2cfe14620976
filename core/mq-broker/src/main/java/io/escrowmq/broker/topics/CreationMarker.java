package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Tells the catalog where a topic or group that a shard has created belongs. The marker is a row in
 * the batch of the creation.
 */
public enum CreationMarker {
  /** A new object belongs on all shards. */
  ALL_SHARDS,
  /** A new topic stays on this shard, because its clients use no other. */
  THIS_SHARD,
  /** A tool has created the topic again on a shard outside its placement, which the shard joins. */
  PLACED;

  private static final String TABLE = "catalog-state";
  private static final String PREFIX = "created/";

  Mutation put(String table, String name) {
    return new Mutation.Put(TABLE, key(table, name), Bytes.utf8(name()));
  }

  public static Mutation delete(String table, String name) {
    return new Mutation.Delete(TABLE, key(table, name));
  }

  public static Optional<CreationMarker> read(Tables tables, String table, String name) {
    return tables.get(TABLE, key(table, name)).map(row -> valueOf(row.value().asUtf8()));
  }

  /** Passes the table and the name of each marked object. */
  public static void forEach(Tables tables, BiConsumer<String, String> action) {
    for (TableRow row : TableScan.all(tables, TABLE, Bytes.utf8(PREFIX))) {
      String[] parts = row.key().asUtf8().split("/", 3);
      action.accept(parts[1], parts[2]);
    }
  }

  private static Bytes key(String table, String name) {
    return Bytes.utf8(PREFIX + table + "/" + name);
  }
}
