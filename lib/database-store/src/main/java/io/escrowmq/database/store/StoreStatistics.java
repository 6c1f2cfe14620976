package io.escrowmq.database.store;

import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.database.store.writing.TailCache;
import io.escrowmq.spi.storage.StorageUsage;
import java.util.HashMap;
import java.util.Map;

/** The gauges and counters that every store in a database reports. */
public final class StoreStatistics {

  /** The name of the statistic with the number of group commits. */
  public static final String GROUPS_WRITTEN = "groups-written";

  private StoreStatistics() {}

  /** Returns a modifiable map. */
  public static Map<String, Long> of(
      StoreCounters counters, QueueHeadCache heads, TailCache tail, JobQueue jobs) {
    Map<String, Long> statistics = new HashMap<>();
    statistics.put("visible-messages", counters.visibleMessages);
    statistics.put("visible-bytes", counters.visibleBytes);
    statistics.put(StorageUsage.USED_BYTES, counters.visibleBytes);
    statistics.put("holds", counters.holds);
    statistics.put("queues", (long) heads.size());
    statistics.put(GROUPS_WRITTEN, counters.lastGroup);
    statistics.put("pending-bytes", jobs.pendingBytes());
    statistics.put("tail-cache-bytes", tail.bytes());
    statistics.put("tail-cache-hits-total", tail.hits());
    statistics.put("tail-cache-misses-total", tail.misses());
    return statistics;
  }
}
