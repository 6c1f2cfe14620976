package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Encodes the table {@code queue-origins}, which separates a deleted topic from a later topic of
 * that name. A queue's offsets continue after a deletion, so that no position in the deleted topic
 * can name a new message. The queue's end at the deletion is its origin: the offset of the new
 * topic's first message. Stateless; blocks.
 */
public final class QueueOrigins {

  private static final String TABLE = "queue-origins";

  /** Separates names, which cannot contain it, and begins the key of a former reader. */
  private static final String AT = "@";

  private QueueOrigins() {}

  /** Returns the row to write with the deletion of the queue's topic. */
  public static Mutation put(QueueId queue, long endOffset) {
    return put(key(queue), endOffset);
  }

  /** Returns the offset of the queue's first message, which is 0 unless the topic was recreated. */
  public static long of(Tables tables, QueueId queue) {
    return tables.get(TABLE, key(queue)).map(QueueOrigins::numberOf).orElse(0L);
  }

  /** Returns the row of a group whose offsets are deleted together with their topic. */
  public static Mutation putFormerReader(String group, String topic, long nowMs) {
    return put(readerKey(group, topic), nowMs);
  }

  /** Returns the topics that were deleted with the group's offsets at or after a time. */
  public static List<String> deletedSince(Tables tables, String group, long timeMs) {
    Bytes prefix = readerKey(group, "");
    return TableScan.all(tables, TABLE, prefix).stream()
        .filter(row -> numberOf(row) >= timeMs)
        .map(row -> row.key().asUtf8().substring(prefix.size()))
        .toList();
  }

  /** Whether the group has read a deleted topic of that name, and so must skip no backlog. */
  public static boolean isFormerReader(Tables tables, String group, String topic) {
    return tables.get(TABLE, readerKey(group, topic)).isPresent();
  }

  /** Deletes the rows of a deleted group. */
  public static void deleteFormerReader(Storage storage, String group) {
    StoreWrites.deleteRows(storage, TABLE, readerKey(group, ""), _ -> true);
  }

  /** Returns the row that ends a topic's wait for its first group. */
  public static Mutation putFirstGroup(String topic, long nowMs) {
    return put(firstGroupKey(topic), nowMs);
  }

  /** Whether the topic has the row of {@link #putFirstGroup}. */
  public static boolean hasHadGroup(Tables tables, String topic) {
    return tables.get(TABLE, firstGroupKey(topic)).isPresent();
  }

  /** Returns the change to write with the topic's deletion. */
  public static Mutation deleteFirstGroup(String topic) {
    return new Mutation.Delete(TABLE, firstGroupKey(topic));
  }

  private static Bytes firstGroupKey(String topic) {
    return Bytes.utf8(topic + AT + "group");
  }

  private static Mutation put(Bytes key, long number) {
    return new Mutation.Put(
        TABLE, key, Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(number).array()));
  }

  private static long numberOf(TableRow row) {
    return ByteBuffer.wrap(row.value().toArray()).getLong();
  }

  private static Bytes key(QueueId queue) {
    return Bytes.utf8(queue.topic() + AT + queue.queue());
  }

  private static Bytes readerKey(String group, String topic) {
    return Bytes.utf8(AT + group + AT + topic);
  }
}
