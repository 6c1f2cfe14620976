package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE_KEY;

import io.escrowmq.database.store.HashedIndex;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Message;
import java.util.ArrayList;
import java.util.List;
import org.apache.ignite.table.Tuple;

/** Looks up unique ids in an index of {@code mq_message}, and keys in {@code mq_message_key}. */
record IgniteIndex(StoreReader reader, StoreCaches caches) implements HashedIndex {

  private static final String FIND =
      "select /*+ force_index(%1$s) */ queue_id, queue_offset, store_position from %2$s where store = ? and %3$s = ?"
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
    // A key without a readable message must not shorten the page, which would end the search.
    List<Message> messages = new ArrayList<>();
    List<Tuple> found = locate(query, hash, below, limit);
    while (true) {
      messages.addAll(read(found));
      if (found.size() < limit || messages.size() >= limit) {
        return messages.stream().limit(limit).toList();
      }
      found = locate(query, hash, found.getLast().longValue("store_position"), limit);
    }
  }

  private List<Tuple> locate(Query query, long hash, long below, int limit) {
    return switch (query.field()) {
      case KEY ->
          reader.query(MQ_MESSAGE_KEY, BY_KEY, hash, below, query.fromMs(), query.toMs(), limit);
      case UNIQUE_ID ->
          reader.query(
              MQ_MESSAGE,
              BY_UNIQUE_ID,
              MessageColumns.uniqueHash(query.topic(), query.value()),
              below,
              query.fromMs(),
              query.toMs(),
              limit);
    };
  }

  /** Omits deleted messages, and those of a queue that the current group is creating. */
  private List<Message> read(List<Tuple> locations) {
    List<Tuple> keys =
        locations.stream()
            .filter(row -> caches.heads().name(row.intValue(0)).isPresent())
            .map(row -> MQ_MESSAGE.key(reader.store(), row.intValue(0), row.longValue(1)))
            .toList();
    return reader.getAll(MQ_MESSAGE, keys).stream()
        .flatMap(
            row -> MessageColumns.readVisible(reader, row, caches.queueOf(reader, row)).stream())
        .toList();
  }
}
