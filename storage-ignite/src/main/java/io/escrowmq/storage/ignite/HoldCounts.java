package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_HOLD_COUNT;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldKind;
import java.util.HashMap;
import java.util.Map;
import org.apache.ignite.table.Tuple;

/**
 * The table {@code mq_hold_count} and its copy in memory. Counting the holds themselves would also
 * scan all that were decided since Ignite's low watermark. Thread-safe.
 */
final class HoldCounts {

  private final Map<HoldGroup, Long> counts = new HashMap<>();

  synchronized void load(StoreReader reader, StoreRow store) {
    if (store.counters().holds > 0) {
      for (Tuple row :
          reader.query(
              MQ_HOLD_COUNT,
              "select /*+ force_index(mq_hold_count_order) */ * from mq_hold_count where store = ?")) {
        set(
            new HoldGroup(HoldKind.ofCode(row.intValue("kind")), row.stringValue("topic")),
            row.longValue("holds"));
      }
    }
  }

  synchronized Map<HoldGroup, Long> all() {
    return Map.copyOf(counts);
  }

  synchronized boolean hasNone(HoldKind kind) {
    return counts.keySet().stream().noneMatch(key -> key.kind() == kind);
  }

  /** Rows with 0 stay, because each new insert would leave another entry in Ignite's index. */
  synchronized void write(GroupOverlay group, RowChanges changes) {
    changedBy(group)
        .forEach((key, count) ->
            changes.upsert(MQ_HOLD_COUNT, key.kind().code(), key.topic()).set("holds", count));
  }

  synchronized void onCommitted(GroupOverlay group) {
    changedBy(group).forEach(this::set);
  }

  private void set(HoldGroup key, long count) {
    counts.compute(key, (_, _) -> count == 0 ? null : count);
  }

  private Map<HoldGroup, Long> changedBy(GroupOverlay group) {
    Map<HoldGroup, Long> changed = group.holdCountChanges();
    changed.replaceAll((key, difference) -> counts.getOrDefault(key, 0L) + difference);
    return changed;
  }
}
