package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.topics.CreationMarker;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Finds the objects whose rows on this shard differ from the catalog. The first call compares all
 * rows, so a crash loses no change. Only {@link #onWritten} is thread-safe.
 */
final class OwnChangeTracker {
  private static final int MAX_REPORTED = 500;

  private final Storage storage;
  private final CatalogTables tables;
  private final int shard;
  private final Set<CatalogKey> written = ConcurrentHashMap.newKeySet();
  private final NavigableSet<CatalogKey> candidates = new TreeSet<>();
  private long comparedCatalogId;

  OwnChangeTracker(Storage storage, CatalogTables tables, int shard) {
    this.storage = storage;
    this.tables = tables;
    this.shard = shard;
  }

  /** Notes that the object's row or entry may have changed. Does not block. */
  void onWritten(CatalogKey key) {
    written.add(key);
  }

  /** Returns the first differing objects, and deletes the markers of adopted ones. Blocks. */
  List<CatalogKey> differing(CatalogImage image) {
    if (comparedCatalogId != image.head().id()) {
      compareAll(image);
    }
    for (CatalogKey key : List.copyOf(written)) {
      written.remove(key);
      candidates.add(key);
    }
    List<CatalogKey> differing = new ArrayList<>();
    for (CatalogKey key : List.copyOf(candidates)) {
      if (differing.size() == MAX_REPORTED) {
        break;
      }
      Optional<CreationMarker> marker =
          CreationMarker.read(storage.tables(), key.table(), key.name());
      CatalogEntry entry = image.entry(key);
      boolean joins =
          marker.equals(Optional.of(CreationMarker.PLACED)) && entry.unplaced().contains(shard);
      if (!joins && tables.isSame(key, key.rowIn(storage.tables()), entry.rowOn(shard))) {
        if (marker.isPresent()) {
          StoreWrites.atomic(storage, CreationMarker.delete(key.table(), key.name()));
        }
        candidates.remove(key);
      } else {
        differing.add(key);
      }
    }
    return differing;
  }

  private void compareAll(CatalogImage image) {
    written.clear();
    Map<CatalogKey, Bytes> rows = CatalogKey.allRowsIn(storage.tables());
    Stream.concat(rows.keySet().stream(), image.entries().stream().map(CatalogEntry::key))
        .distinct()
        .filter(key ->
            !tables.isSame(key, Optional.ofNullable(rows.get(key)), image.entry(key).rowOn(shard)))
        .forEach(candidates::add);
    CreationMarker.forEach(
        storage.tables(), (table, name) -> candidates.add(new CatalogKey(table, name)));
    comparedCatalogId = image.head().id();
  }
}
