package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_QUEUE;

import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.Head;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.apache.ignite.table.Tuple;

/**
 * The table {@code mq_queue}. To save a row for each queue in each group, appends reach the table
 * only at checkpoints, and later offsets are recovered from the messages. Not thread-safe.
 */
final class QueueRows {

  /** The number of messages between two checkpoints, and so about the most that a start reads. */
  private static final int CHECKPOINT_INTERVAL = 4_096;

  private static final int PAGE_ROWS = 1_000;

  private final Map<QueueId, QueueHead> unsaved = new HashMap<>();
  private final StoreReader reader;
  private final PositionIndex positions;

  QueueRows(StoreReader reader, PositionIndex positions) {
    this.reader = reader;
    this.positions = positions;
  }

  /** Reads the heads of all queues, without the messages of a group that is still being applied. */
  Map<QueueId, QueueHead> load(StoreRow store) {
    unsaved.clear();
    positions.clear();
    Map<QueueId, QueueHead> heads = new HashMap<>();
    if (store.counters().lastQueueId == 0) {
      return heads;
    }
    Map<Integer, Long> ends = new HashMap<>();
    reader
        .query(
            MQ_MESSAGE,
            "select /*+ force_index(mq_message_position) */ queue_id, queue_offset, store_position"
                + " from mq_message where store = ? and store_position > ? and store_position <= ?",
            store.headsPosition(),
            store.counters().lastPosition)
        .forEach(row -> {
          ends.merge(row.intValue(0), row.longValue(1) + 1, Math::max);
          positions.add(row.longValue(2), row.intValue(0), row.longValue(1));
        });
    for (Tuple row : readAll(store.counters().lastQueueId)) {
      int id = row.intValue("queue_id");
      QueueId queue = name(row);
      QueueHead head =
          new QueueHead(
              id,
              row.longValue("min_offset"),
              Math.max(row.longValue("next_offset"), ends.getOrDefault(id, 0L)));
      heads.put(queue, head);
      if (ends.containsKey(id)) {
        unsaved.put(queue, head);
      }
    }
    if (heads.size() != store.counters().lastQueueId) {
      throw new StorageException.Corrupt(
          "mq_queue has only %s of the %s queues of the store %s"
              .formatted(heads.size(), store.counters().lastQueueId, reader.store()));
    }
    return heads;
  }

  /**
   * Adds a group's new and trimmed queues, and a checkpoint if one is due. Returns the position of
   * the last checkpoint.
   */
  long write(StoreRow store, GroupOverlay group, RowChanges changes) {
    long saved = store.headsPosition();
    boolean checkpoint = group.counters.lastPosition - saved >= CHECKPOINT_INTERVAL;
    Map<QueueId, QueueHead> due = new HashMap<>(checkpoint ? unsaved : Map.of());
    for (Head head : group.heads.values()) {
      if (checkpoint || head.before == null || head.min > head.before.min()) {
        due.put(head.queue, head.after());
      }
    }
    due.forEach((queue, head) ->
        changes
            .upsert(MQ_QUEUE, head.id())
            .set("topic", queue.topic())
            .set("queue_no", queue.queue())
            .set("min_offset", head.min())
            .set("next_offset", head.next()));
    if (checkpoint) {
      positions.checkpoint(reader, saved, group, changes);
    }
    return checkpoint ? group.counters.lastPosition : saved;
  }

  void onCommitted(GroupOverlay group, StoreRow store) {
    if (store.headsPosition() == group.counters.lastPosition) {
      unsaved.clear();
      positions.clear();
    } else {
      unsaved.putAll(group.headsAfter());
      group.visible.forEach(
          visible -> positions.add(visible.position(), visible.head().id, visible.offset()));
    }
  }

  static QueueId name(Tuple row) {
    return new QueueId(row.stringValue("topic"), row.intValue("queue_no"));
  }

  /** Reads by key, because the ids of queues have no gaps. */
  private List<Tuple> readAll(int lastId) {
    return IntStream.rangeClosed(1, lastId)
        .mapToObj(id -> MQ_QUEUE.key(reader.store(), id))
        .gather(Gatherers.windowFixed(PAGE_ROWS))
        .flatMap(keys -> reader.getAll(MQ_QUEUE, keys).stream())
        .toList();
  }
}
