package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_HOLD;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_LEASE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_SERVER;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;

import io.escrowmq.spi.storage.ScratchStores;
import io.escrowmq.spi.storage.StorageException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.ignite.table.Tuple;

/** Temporary stores with their own names in the configured tables, because Ignite's DDL is slow. */
final class IgniteScratchStores implements ScratchStores {

  private static final int PAGE_ROWS = 1_000;

  @Override
  public Map<String, String> create(String name, Map<String, String> options) {
    try (IgniteConnection connection = new IgniteConnection(IgniteOptions.of(options))) {
      if (IgniteStorageProvider.exists(connection, name)) {
        throw StorageException.refused(
            "Ignite already has a store " + name, "Run the check again, which chooses new names.");
      }
    }
    Map<String, String> scratch = new HashMap<>(options);
    scratch.put(IgniteOptions.STORE.key(), name);
    scratch.put(IgniteOptions.RETENTION_INTERVAL.key(), "0");
    // The check writes bursts that are much larger than those of clients.
    scratch.put(IgniteOptions.WRITE_DEADLINE.key(), "60000");
    return scratch;
  }

  @Override
  public void delete(String name, Map<String, String> options) {
    try (IgniteConnection connection = new IgniteConnection(IgniteOptions.of(options))) {
      if (connection.hasTables()) {
        StoreReader reader = new StoreReader(connection, name, new LockingQueries(connection));
        reader.catchUp();
        for (IgniteTable table : EnumSet.complementOf(EnumSet.of(MQ_LEASE, MQ_SERVER, MQ_STORE))) {
          deleteRows(connection, reader, table);
        }
        boolean _ =
            IgniteFailures.translate(
                () -> connection.view(MQ_STORE).delete(null, MQ_STORE.key(name)));
      }
    }
  }

  /** Deletes in pages, because one DELETE statement could exceed the limits of a transaction. */
  private static void deleteRows(
      IgniteConnection connection, StoreReader reader, IgniteTable table) {
    String index =
        switch (table) {
          case MQ_MESSAGE -> "mq_message_position";
          case MQ_HOLD -> "mq_hold_kind";
          default -> table + "_order";
        };
    String columns =
        table.keyColumns().stream().map(column -> ", " + column).collect(Collectors.joining());
    List<Tuple> keys =
        reader
            .query(
                table,
                "select /*+ force_index(%s) */ store%s from %s where store = ?"
                    .formatted(index, columns, table))
            .stream()
            .map(Tuple::copy)
            .toList();
    for (int from = 0; from < keys.size(); from += PAGE_ROWS) {
      List<Tuple> page = keys.subList(from, Math.min(keys.size(), from + PAGE_ROWS));
      var _ = IgniteFailures.translate(() -> connection.view(table).deleteAll(null, page));
    }
  }
}
