package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldKind;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The number of holds by kind and topic. Reads are thread-safe; only the sequencer makes changes.
 */
final class HoldCountsView {

  private static final String ROW_PREFIX = "holds:";

  private final ConcurrentHashMap<HoldGroup, Long> counts = new ConcurrentHashMap<>();

  HoldCountsView(ViewStore store) {
    byte[] prefix = MetadataRows.key(ROW_PREFIX);
    store.scan(
        ViewFamily.META,
        prefix,
        (key, value) -> {
          if (!RowKeys.startsWith(key, prefix)) {
            return false;
          }
          String name = MetadataRows.name(key).substring(ROW_PREFIX.length());
          int kindEnd = name.indexOf(':');
          HoldKind kind = HoldKind.ofCode(Integer.parseInt(name.substring(0, kindEnd)));
          long count = ByteBuffer.wrap(value).getLong();
          if (count > 0) {
            counts.put(new HoldGroup(kind, name.substring(kindEnd + 1)), count);
          }
          return true;
        });
  }

  /** Returns the positive counts. A hold whose kind is changing counts exactly once. */
  synchronized Map<HoldGroup, Long> live() {
    Map<HoldGroup, Long> live = new HashMap<>(counts);
    live.values().removeIf(count -> count <= 0);
    return live;
  }

  void add(HoldRow row, long change) {
    counts.merge(groupOf(row), change, Long::sum);
  }

  /** Counts a changed hold. Waits for readers only if the hold changes its group. */
  void move(HoldRow before, HoldRow after) {
    if (!groupOf(before).equals(groupOf(after))) {
      synchronized (this) {
        add(after, 1);
        add(before, -1);
      }
    }
  }

  void checkpoint(ViewWriteBatch viewWriteBatch) {
    counts.forEach((group, count) -> {
      String name = ROW_PREFIX + group.kind().code() + ":" + group.topic();
      MetadataRows.put(viewWriteBatch, name, count);
    });
    counts.values().removeIf(count -> count == 0);
  }

  private static HoldGroup groupOf(HoldRow row) {
    return new HoldGroup(row.entry().kind(), row.entry().queue().topic());
  }
}
