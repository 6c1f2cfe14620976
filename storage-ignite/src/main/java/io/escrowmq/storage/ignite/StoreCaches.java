package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_QUEUE;

import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.DueTimeLowerBounds;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.TailCache;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import org.apache.ignite.table.Tuple;

/** The state that readers share with the writer. No other server writes, so it stays current. */
record StoreCaches(
    QueueHeadCache heads,
    TailCache tail,
    DueTimeLowerBounds dueTimes,
    HoldCounts holdCounts,
    PositionIndex positions,
    StoredDecisions decisions) {

  StoreCaches(long tailBytes, StoredDecisions decisions) {
    this(
        new QueueHeadCache(),
        new TailCache(tailBytes),
        new DueTimeLowerBounds(),
        new HoldCounts(),
        new PositionIndex(),
        decisions);
  }

  /**
   * Returns the queue of a row with the column {@code queue_id}. A reader can see the rows of a new
   * queue before the writer has published the queue.
   */
  QueueId queueOf(StoreReader reader, Tuple row) {
    int id = row.intValue("queue_id");
    return heads
        .name(id)
        .or(() -> reader.get(MQ_QUEUE, id).map(QueueRows::name))
        .orElseThrow(() -> new StorageException.Corrupt("a row refers to the unknown queue " + id));
  }

  StoreCaches withoutTail() {
    return new StoreCaches(heads, new TailCache(0), dueTimes, holdCounts, positions, decisions);
  }
}
