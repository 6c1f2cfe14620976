package io.escrowmq.broker.catalog;

import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.StorageException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Builds the first version of the catalog from the shards' rows, and changes none of them. */
final class CatalogMigration {
  private CatalogMigration() {}

  /** Returns the entries. Blocks, and throws if a shard of a used cluster is unreadable. */
  static List<CatalogEntry> entries(
      ShardReader shards, CatalogTables tables, int count, long version) {
    boolean newCluster = ShardStatus.isUnused(shards.tables(0));
    SortedMap<Integer, Map<CatalogKey, Bytes>> used = new TreeMap<>();
    for (int shard = 0; shard < count; shard++) {
      if (newCluster) {
        // A shard may get its tables only when it is first opened.
        used.put(shard, shards.tryRead(shard, CatalogKey::allRowsIn).orElse(Map.of()));
      } else if (!ShardStatus.isUnused(shards.tables(shard))) {
        used.put(shard, CatalogKey.allRowsIn(shards.tables(shard)));
      } else if (ShardStatus.read(shards.tables(shard)).isEmpty()) {
        // A replica that is still being filled looks new too, so only the shard itself can tell.
        throw StorageException.retriable(
            "the catalog is not active, because shard " + shard + " has not been opened yet",
            "See './mq cluster status'.");
      }
    }
    Map<CatalogKey, EntryEditor> editors = new TreeMap<>();
    CatalogEntry sagas = sagaTopic(used.keySet(), count);
    editors.put(sagas.key(), new EntryEditor(sagas, tables, count));
    used.forEach((shard, rows) ->
        rows.forEach((key, row) ->
            editors
                .computeIfAbsent(
                    key, _ -> new EntryEditor(CatalogEntry.withoutRows(key, true), tables, count))
                .set(shard, Optional.of(row))));
    editors.values().forEach(it -> it.extendFrom(used.keySet()));
    return editors.values().stream().map(it -> it.build(version)).toList();
  }

  /** Clients have hashed saga keys over every shard that has served, with or without the topic. */
  private static CatalogEntry sagaTopic(Set<Integer> used, int count) {
    List<Integer> queues =
        IntStream.range(0, count).mapToObj(it -> used.contains(it) ? 1 : 0).toList();
    return new CatalogEntry(
        CatalogKind.TOPIC.key(SagaDesk.TOPIC),
        0,
        CatalogEntry.Directive.INITIAL,
        Optional.empty(),
        new TreeMap<>(),
        Optional.of(TopicLayout.first(queues)),
        new TreeSet<>(),
        true);
  }
}
