package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Remembers the store's version counter at the deletion of recently deleted table rows. A later row
 * with the same key has a higher version, so a lookup can skip all earlier versions. Without this
 * bound, a key that is written and deleted in turns gets slower while a snapshot is open.
 * Thread-safe.
 */
public final class DeletedRowVersions {
  private static final int MAX_KEYS = 4_096;

  private final SequencedMap<RowKey, Long> minVersions = new LinkedHashMap<>();

  /** Returns the lowest version that the row can have if it exists. */
  public synchronized long minVersion(RowKey key) {
    return minVersions.getOrDefault(key, 0L);
  }

  synchronized void committed(GroupOverlay group) {
    group.rows.forEach((key, row) -> {
      if (row.changed && row.value == null) {
        minVersions.putLast(key, group.counters.lastVersion + 1);
      }
    });
    while (minVersions.size() > MAX_KEYS) {
      minVersions.pollFirstEntry();
    }
  }

  /** Forgets all deletions when a session ends, because the database may lose the latest ones. */
  synchronized void clear() {
    minVersions.clear();
  }
}
