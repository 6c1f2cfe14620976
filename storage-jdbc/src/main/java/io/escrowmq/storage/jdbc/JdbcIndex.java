package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.HashedIndex;
import io.escrowmq.database.store.rows.IndexHash;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.MessageRowMapper;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Looks up messages by key and by unique id. Results are ordered by position, which increases with
 * the store time.
 */
record JdbcIndex(ReaderPool readerPool, QueueHeadCache queueHeadCache) implements HashedIndex {

  /** A subquery instead of a join leaves no join order to the planner. */
  private static final String ENTRIES =
      """
      select k.position, (select m.store_ms from mq_message m where m.position = k.position)
      from mq_message_key k /*! force index (mq_message_key_hash) */
      where k.key_hash >= :hash and k.key_hash <= :hash and k.position < :below
      order by k.key_hash desc, k.position desc fetch first :limit rows only\
      """;

  private static final String MESSAGES =
      "select %s from mq_message m where m.position between ? and ? and <oneOf>"
          .formatted(MessageRowMapper.STAMPED);

  /** The order keeps the planner on the index, and the limit bounds the cost of a frequent key. */
  private static final String HASHES =
      "select k.key_hash from mq_message_key k /*! force index (mq_message_key_hash) */"
          + " where <oneOf> order by k.key_hash fetch first 16 rows only";

  private static final int MAX_HASHES_PER_QUERY = 128;
  private static final int MAX_ENTRIES_PER_QUERY = 1_024;

  /** An entry of the index. The store time is null if the message has been deleted. */
  private record Entry(long position, @Nullable Long storeMs) {
    boolean isIn(Query query) {
      return storeMs != null && storeMs >= query.fromMs() && storeMs <= query.toMs();
    }
  }

  /** Reads the key's entries in bounded queries, however many are outside the time range. */
  @Override
  public List<Message> page(Query query, long hash, long below, int limit) {
    List<Message> found = new ArrayList<>();
    long cursor = below;
    for (int rows = limit; found.size() < limit; rows = Math.min(2 * rows, MAX_ENTRIES_PER_QUERY)) {
      List<Entry> entries = entries(hash, cursor, rows);
      int missing = limit - found.size();
      Long[] wanted =
          entries.stream()
              .filter(it -> it.isIn(query))
              .limit(missing)
              .map(Entry::position)
              .toArray(Long[]::new);
      found.addAll(messages(wanted));
      if (wanted.length == missing) {
        cursor = wanted[missing - 1];
      } else if (entries.size() == rows) {
        cursor = entries.getLast().position();
      } else {
        break;
      }
    }
    return found;
  }

  @Override
  public Set<String> candidateTopics(Set<String> topics, Field field, String value) {
    NavigableMap<Long, List<String>> remaining =
        topics.stream()
            .collect(
                Collectors.groupingBy(
                    it -> IndexHash.of(it, field, value), TreeMap::new, Collectors.toList()));
    Set<String> candidates = new HashSet<>();
    while (!remaining.isEmpty()) {
      Long[] hashes = remaining.keySet().stream().limit(MAX_HASHES_PER_QUERY).toArray(Long[]::new);
      List<Long> found = lowestIndexed(hashes);
      found.forEach(hash -> candidates.addAll(remaining.getOrDefault(hash, List.of())));
      remaining
          .headMap(found.isEmpty() ? hashes[hashes.length - 1] : found.getLast(), true)
          .clear();
    }
    return candidates;
  }

  /** Returns the first entries with any of the hashes, in ascending order. */
  private List<Long> lowestIndexed(Long[] hashes) {
    return readerPool.read(handle ->
        readerPool
            .connectionFactory()
            .dialect()
            .bindOneOf(handle.createQuery(HASHES), 0, "k.key_hash", ColumnType.LONG, hashes)
            .mapTo(Long.class)
            .list());
  }

  private List<Entry> entries(long hash, long below, int limit) {
    return readerPool.read(handle ->
        handle
            .createQuery(ENTRIES)
            .bind("hash", hash)
            .bind("below", below)
            .bind("limit", limit)
            .map((row, _) -> new Entry(row.getLong(1), row.getObject(2, Long.class)))
            .list());
  }

  /** Returns the messages at the descending positions, in that order. */
  private List<Message> messages(Long[] positions) {
    if (positions.length == 0) {
      return List.of();
    }
    List<Message> found =
        readerPool.read(handle ->
            readerPool
                .connectionFactory()
                .dialect()
                .bindOneOf(
                    handle.select(MESSAGES, positions[positions.length - 1], positions[0]),
                    2,
                    "m.position",
                    ColumnType.LONG,
                    positions)
                .map(MessageRowMapper.stamped(queueHeadCache))
                .list());
    return found.stream().sorted(Comparator.comparingLong(Message::position).reversed()).toList();
  }
}
