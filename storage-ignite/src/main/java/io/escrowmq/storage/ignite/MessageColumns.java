package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_BODY;

import io.escrowmq.database.store.rows.IndexHash;
import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.rows.PropertiesJson;
import io.escrowmq.database.store.rows.RecordAssembler;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import org.apache.ignite.table.Tuple;
import org.jspecify.annotations.Nullable;

/**
 * The columns that {@code mq_message} and {@code mq_hold} share. Ignite loads whole rows for every
 * lookup and scan, so a large body is in {@code mq_body}, where a release need not copy it either.
 */
final class MessageColumns {

  private static final int MAX_INLINE_BODY_BYTES = 16 * 1024;

  private MessageColumns() {}

  /** Sets the columns of a new message. The id of a large body is an unused row version. */
  static void write(MessageRow message, Tuple row, RowChanges changes, StoreCounters counters) {
    @Nullable Object[] values = message.toColumns();
    for (int i = 0; i < values.length; i++) {
      row.set(MessageRow.COLUMNS.get(i), values[i]);
    }
    if (message.record().bodyLength() > MAX_INLINE_BODY_BYTES) {
      long id = ++counters.lastVersion;
      changes.upsert(MQ_BODY, id).set("body", row.value("body"));
      row.set("body", null).set("body_id", id);
    }
  }

  static void copy(Tuple from, Tuple to) {
    MessageRow.COLUMNS.forEach(column -> to.set(column, from.value(column)));
    to.set("body_id", from.value("body_id"));
  }

  static void deleteBody(Tuple row, RowChanges changes) {
    Long id = row.value("body_id");
    if (id != null) {
      changes.delete(MQ_BODY, id);
    }
  }

  /** Returns the index hashes of the row's keys and unique id. */
  static Set<Long> hashes(Tuple row, QueueId queue) {
    return IndexHash.all(queue.topic(), PropertiesJson.read(row.stringValue("properties")));
  }

  /**
   * Returns the value of {@code unique_hash}. The column {@code unique_key} has spaces for NULs.
   */
  static long uniqueHash(String topic, String uniqueKey) {
    return IndexHash.of(topic, MessageIndex.Field.UNIQUE_ID, uniqueKey.replace('\0', ' '));
  }

  /** Reads a row of {@code mq_message}; empty if the message has been deleted since. */
  static Optional<Message> readVisible(StoreReader reader, Tuple row, QueueId queue) {
    return read(
        reader,
        row,
        queue,
        new RecordAssembler.Stamp(
            row.longValue("queue_offset"),
            row.longValue("store_position"),
            row.longValue("store_ms")));
  }

  /** Rebuilds a message and verifies its checksum; empty if the message has been deleted since. */
  static Optional<Message> read(
      StoreReader reader, Tuple row, QueueId queue, RecordAssembler.Stamp stamp) {
    Long bodyId = row.value("body_id");
    Optional<Tuple> withBody = bodyId == null ? Optional.of(row) : reader.get(MQ_BODY, bodyId);
    MessageRow.Fields fields =
        new MessageRow.Fields(
            row.intValue("size_bytes"),
            row.longValue("born_ms"),
            row.stringValue("born_host"),
            row.stringValue("store_host"),
            row.intValue("flag"),
            row.intValue("system_flag"),
            row.intValue("reconsume_times"),
            row.longValue("prepared_offset"),
            row.stringValue("properties"),
            row.intValue("body_crc"));
    return withBody.map(found -> {
      byte[] body = found.value("body");
      try {
        if (body == null || Message.crcOf(ByteBuffer.wrap(body)) != fields.bodyCrc()) {
          throw new IllegalArgumentException("the body does not match its checksum");
        }
        return new RecordAssembler().assemble(queue, fields, body, row.value("exact"), stamp);
      } catch (IllegalArgumentException e) {
        throw new StorageException.Corrupt(
            "the message of queue %s at position %s is damaged: %s"
                .formatted(queue, stamp.position(), e.getMessage()),
            e);
      }
    });
  }
}
