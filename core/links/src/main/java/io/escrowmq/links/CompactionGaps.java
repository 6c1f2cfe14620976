package io.escrowmq.links;

import io.escrowmq.broker.compaction.CompactionOffsets;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.List;

/**
 * Finds the offsets at which compaction may have removed tombstones before a site copied them,
 * which would leave deleted keys at that site. Tombstones that were compacted before the site
 * linked the queue do not count, because the site never received those keys.
 */
final class CompactionGaps {

  private static final String TABLE = "link-clean-offsets";

  private final Storage storage;
  private final TopicManager topics;
  private final LinkTables tables;
  private final String site;

  CompactionGaps(Storage storage, TopicManager topics, LinkTables tables, String site) {
    this.storage = storage;
    this.topics = topics;
    this.tables = tables;
    this.site = site;
  }

  /** Stores the offset up to which a queue was already compacted when the site began to copy it. */
  void onLinked(QueueId queue) {
    long cleanOffset = offsetsOf(queue).cleanOffset();
    if (cleanOffset != cleanOffsetWhenLinked(queue)) {
      tables.write(List.of(LinkTables.put(TABLE, keyOf(queue), out -> out.number(cleanOffset))));
    }
  }

  /** Returns the offsets whose tombstones have expired since the queue was linked. */
  QueueBounds expiredRange(QueueId queue) {
    long horizon = offsetsOf(queue).tombstoneHorizon();
    return new QueueBounds(Math.min(cleanOffsetWhenLinked(queue), horizon), horizon);
  }

  void delete() {
    tables.write(tables.deletions(TABLE, site + "@"));
  }

  private long cleanOffsetWhenLinked(QueueId queue) {
    return tables.row(TABLE, keyOf(queue)).map(row -> LinkTables.valueOf(row).number()).orElse(0L);
  }

  private CompactionOffsets offsetsOf(QueueId queue) {
    return topics
        .cleanupPolicyOf(queue.topic())
        .compaction()
        .map(policy -> CompactionOffsets.of(storage.tables(), queue, policy))
        .orElse(CompactionOffsets.NONE);
  }

  private String keyOf(QueueId queue) {
    return site + "@" + queue.topic() + "@" + queue.queue();
  }
}
