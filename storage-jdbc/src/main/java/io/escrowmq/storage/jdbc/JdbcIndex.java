package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.HashedIndex;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.rows.MessageRowMapper;
import java.util.List;

/**
 * Looks up messages by key and by unique id. Results are ordered by position, which increases with
 * the store time.
 */
record JdbcIndex(ReaderPool readerPool, QueueHeadCache queueHeadCache) implements HashedIndex {

  private static final String FIND =
      """
      select %s from mq_message_key k join mq_message m on m.position = k.position
      where k.key_hash = :hash and k.position < :below and m.store_ms between :fromMs and :toMs
      order by k.position desc fetch first :limit rows only\
      """
          .formatted(MessageRowMapper.STAMPED);

  @Override
  public List<Message> page(Query query, long hash, long below, int limit) {
    return readerPool.read(handle ->
        handle
            .createQuery(FIND)
            .bind("hash", hash)
            .bind("below", below)
            .bind("fromMs", query.fromMs())
            .bind("toMs", query.toMs())
            .bind("limit", limit)
            .map(MessageRowMapper.stamped(queueHeadCache))
            .list());
  }
}
