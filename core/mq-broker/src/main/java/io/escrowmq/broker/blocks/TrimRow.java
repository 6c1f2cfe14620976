package io.escrowmq.broker.blocks;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Tables;
import java.util.List;

/**
 * Records a trim of a queue with blocks, until the trimmed blocks are deleted. The offset is part
 * of the key, so that concurrent trims cannot lower a start offset and need no read.
 */
record TrimRow(QueueId queue, long offset) {

  static final String TABLE = "block-trims";

  Bytes key() {
    return Bytes.wrap(
        new ByteWriter().raw(BlockQueue.keyOf(queue).toArray()).int64(offset).toArray());
  }

  Mutation put() {
    return new Mutation.Put(TABLE, key(), Bytes.EMPTY);
  }

  /** Reads the rows of the queue with this key, or all rows for an empty key. */
  static List<TrimRow> scan(Tables tables, Bytes queueKey) {
    return TableScan.all(tables, TABLE, queueKey).stream()
        .map(row -> new ByteReader(row.key().toArray()))
        .map(key -> new TrimRow(BlockQueue.readKey(key), key.int64()))
        .toList();
  }
}
