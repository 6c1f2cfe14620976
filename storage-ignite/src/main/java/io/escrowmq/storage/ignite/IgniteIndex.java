package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE_KEY;

import io.escrowmq.database.store.HashedIndex;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import org.apache.ignite.table.Tuple;

/** Looks up unique ids in an index of {@code mq_message}, and keys in {@code mq_message_key}. */
record IgniteIndex(StoreReader reader, StoreCaches caches) implements HashedIndex {

  private static final String FIND =
      "select /*+ force_index(%1$s) */ queue_id, queue_offset from %2$s where store = ? and %3$s = ?"
          + " and store_position < ? and store_ms between ? and ?"
          + " order by store, %3$s, store_position desc limit ?";
  private static final String BY_KEY =
      FIND.formatted("mq_message_key_order", "mq_message_key", "key_hash");
  private static final String BY_UNIQUE_ID =
      FIND.formatted("mq_message_unique", "mq_message", "unique_hash");

  @Override
  public QueueHeadCache queueHeadCache() {
    return caches.heads();
  }

  @Override
  public List<Message> page(Query query, long hash, long below, int limit) {
    List<Tuple> keys = keys(reader, query, hash, below, limit);
    List<Message> messages = messages(reader, keys);
    // A deletion between the two reads must not shorten the page, which would end the search.
    return messages.size() == keys.size()
        ? messages
        : reader.inSnapshot(
            snapshot -> messages(snapshot, keys(snapshot, query, hash, below, limit)));
  }

  private static List<Tuple> keys(
      StoreReader source, Query query, long hash, long below, int limit) {
    List<Tuple> rows =
        switch (query.field()) {
          case KEY ->
              source.query(
                  MQ_MESSAGE_KEY, BY_KEY, hash, below, query.fromMs(), query.toMs(), limit);
          case UNIQUE_ID ->
              source.query(
                  MQ_MESSAGE,
                  BY_UNIQUE_ID,
                  MessageColumns.uniqueHash(query.topic(), query.value()),
                  below,
                  query.fromMs(),
                  query.toMs(),
                  limit);
        };
    return rows.stream()
        .map(row -> MQ_MESSAGE.key(source.store(), row.intValue(0), row.longValue(1)))
        .toList();
  }

  private List<Message> messages(StoreReader source, List<Tuple> keys) {
    return source.getAll(MQ_MESSAGE, keys).stream()
        .flatMap(
            row -> MessageColumns.readVisible(source, row, caches.queueOf(source, row)).stream())
        .toList();
  }
}
