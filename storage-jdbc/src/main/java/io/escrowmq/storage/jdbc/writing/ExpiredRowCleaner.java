package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.IndexUpgrader;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Deletes expired decisions and the keys of deleted messages, without the writer. Not thread-safe.
 */
public final class ExpiredRowCleaner {
  private static final String DECISIONS = "mq_decision";

  private final ReaderPool readerPool;
  private final BucketRegistry bucketRegistry;
  private final IndexUpgrader indexUpgrader;
  private final Map<String, ExpiredRowDeleter> deleters = new HashMap<>();
  private long epoch = GroupLog.NO_OWNER;

  public ExpiredRowCleaner(
      ReaderPool readerPool, BucketRegistry bucketRegistry, IndexUpgrader indexUpgrader) {
    this.readerPool = readerPool;
    this.bucketRegistry = bucketRegistry;
    this.indexUpgrader = indexUpgrader;
  }

  /**
   * Deletes the rows.
   *
   * @param owner a commit of the writer's current session
   * @param oldestPosition the position below which no message is left
   */
  void clean(GroupLog.Newest owner, long decidedBeforeMs, long oldestPosition) {
    if (owner.epoch() != epoch) {
      // A failover may have lost deletions, so the deleters start again.
      epoch = owner.epoch();
      deleters.clear();
    }
    Map<String, Long> bounds = new LinkedHashMap<>();
    bounds.put(DECISIONS, decidedBeforeMs);
    keyTables(oldestPosition).forEach(table -> bounds.put(table, oldestPosition));
    deleters.keySet().retainAll(bounds.keySet());
    Set<String> unindexed = indexUpgrader.refresh().unindexed();
    bounds.forEach((table, bound) -> {
      ExpiredRowDeleter deleter = deleters.computeIfAbsent(table, this::deleterOf);
      if (unindexed.contains(table)) {
        deleter.sweepBelow(bound, owner);
      } else {
        deleter.deleteBelow(bound, owner);
      }
    });
  }

  private List<String> keyTables(long oldestPosition) {
    List<JdbcBucket> buckets = bucketRegistry.all();
    return buckets.isEmpty()
        ? List.of("mq_message_key")
        : buckets.stream().filter(it -> it.first() < oldestPosition).map(JdbcBucket::keys).toList();
  }

  private ExpiredRowDeleter deleterOf(String table) {
    return table.equals(DECISIONS)
        ? new ExpiredRowDeleter(readerPool, table, "hold_id", "decided_ms")
        : new ExpiredRowDeleter(readerPool, table, "key_hash, position", "position");
  }
}
