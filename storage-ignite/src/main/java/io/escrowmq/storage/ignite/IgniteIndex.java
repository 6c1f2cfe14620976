package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;

import io.escrowmq.database.store.HashedIndex;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import java.util.List;
import org.apache.ignite.table.Tuple;

/** Looks up unique ids in an index of {@code mq_message}, and keys in {@code mq_message_key}. */
record IgniteIndex(StoreReader reader, StoreCaches caches) implements HashedIndex {

  private static final String FIND =
      "select /*+ force_index(%1$s) */ queue_id, queue_offset from %2$s where store = ? and %3$s = ?"
          + " and store_position < ? and store_ms between ? and ?"
          + " order by store, %3$s, store_position desc limit ?";
  private static final String BY_KEY =
      FIND.formatted("mq_message_key_pk", "mq_message_key", "key_hash");
  private static final String BY_UNIQUE_ID =
      FIND.formatted("mq_message_unique", "mq_message", "unique_hash");

  @Override
  public QueueHeadCache queueHeadCache() {
    return caches.heads();
  }

  @Override
  public List<Message> page(Query query, long hash, long below, int limit) {
    boolean byKey = query.field() == MessageIndex.Field.KEY;
    return reader.inSnapshot(snapshot -> {
      List<Tuple> keys =
          snapshot
              .query(
                  byKey ? BY_KEY : BY_UNIQUE_ID,
                  byKey ? hash : MessageColumns.uniqueHash(query.topic(), query.value()),
                  below,
                  query.fromMs(),
                  query.toMs(),
                  limit)
              .stream()
              .map(row -> MQ_MESSAGE.key(reader.store(), row.intValue(0), row.longValue(1)))
              .toList();
      return snapshot.getAll(MQ_MESSAGE, keys).stream()
          .flatMap(row ->
              MessageColumns.readVisible(snapshot, row, caches.queueOf(snapshot, row)).stream())
          .toList();
    });
  }
}
