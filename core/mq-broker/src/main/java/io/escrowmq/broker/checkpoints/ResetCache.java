package io.escrowmq.broker.checkpoints;

import io.escrowmq.spi.storage.Bytes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Caches the {@link QueueResets} of each group by row key. The write of a reset can fail, or apply
 * late or in part, so its group is read from the store until all its rows appear. Thread-safe.
 */
final class ResetCache {

  private record Entry(Map<Bytes, QueueResets> rows, boolean stored) {}

  private final Function<String, Map<Bytes, QueueResets>> loader;
  private final Map<String, Entry> groups = new ConcurrentHashMap<>();

  ResetCache(Function<String, Map<Bytes, QueueResets>> loader) {
    this.loader = loader;
  }

  /** Returns the group's stored resets. May block. */
  Map<Bytes, QueueResets> get(String group) {
    Entry known = groups.get(group);
    if (known != null && known.stored()) {
      return known.rows();
    }
    Map<Bytes, QueueResets> rows = loader.apply(group);
    if (known == null) {
      groups.putIfAbsent(group, new Entry(rows, true));
    } else if (rows.entrySet().containsAll(known.rows().entrySet())) {
      groups.replace(group, known, new Entry(rows, true));
    }
    return rows;
  }

  /** Must precede each write of a group's rows. */
  void beforeWrite(String group, Map<Bytes, QueueResets> changed) {
    groups.put(group, new Entry(Map.copyOf(changed), false));
  }

  void forget(String group) {
    groups.remove(group);
  }
}
