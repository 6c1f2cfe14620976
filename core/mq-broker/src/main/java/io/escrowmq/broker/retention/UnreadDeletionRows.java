package io.escrowmq.broker.retention;

import io.escrowmq.spi.protocol.RetentionReport.Unread;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;

/**
 * Encodes the records of messages that were deleted unread, in the table {@code unread-deleted}.
 * The key is {@code group@topic}, with an empty group if the topic has no readers. The value is
 * three int64 numbers: the message count, and the times of the first and last deletion in
 * milliseconds since the epoch. Group and topic names cannot contain {@code @}. Stateless.
 */
final class UnreadDeletionRows {

  static final String TABLE = "unread-deleted";

  private UnreadDeletionRows() {}

  static Bytes key(String group, String topic) {
    return Bytes.utf8(group + "@" + topic);
  }

  static Mutation put(Unread lost, long lastMs) {
    return new Mutation.Put(
        TABLE,
        key(lost.consumerGroup(), lost.topic()),
        Bytes.wrap(
            ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(lost.messages())
                .putLong(lost.sinceMs())
                .putLong(lastMs)
                .array()));
  }

  static Unread decode(TableRow row) {
    String key = row.key().asUtf8();
    int at = key.indexOf('@');
    ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
    return new Unread(
        key.substring(0, at), key.substring(at + 1), value.getLong(), value.getLong());
  }

  static long lastMs(TableRow row) {
    return ByteBuffer.wrap(row.value().toArray()).getLong(2 * Long.BYTES);
  }
}
