package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;

/** A live hold without its message, but with the message's size. */
record RocksDbHoldRow(HoldEntry entry, int bodyBytes) {

  byte[] encode() {
    byte[] topic = entry.queue().topic().getBytes(UTF_8);
    byte[] extra = entry.attributes().toArray();
    return ByteBuffer.allocate(
            1 + 2 * Long.BYTES + 2 * Integer.BYTES + 2 * Short.BYTES + topic.length + extra.length)
        .put((byte) entry.kind().code())
        .putLong(entry.heldAtMs())
        .putLong(entry.wakeAtMs())
        .putInt(bodyBytes)
        .putInt(entry.queue().queue())
        .putShort((short) topic.length)
        .putShort((short) extra.length)
        .put(topic)
        .put(extra)
        .array();
  }

  static RocksDbHoldRow decode(HoldId id, byte[] value) {
    ByteBuffer row = ByteBuffer.wrap(value);
    HoldKind kind = HoldKind.ofCode(row.get());
    long heldAtMs = row.getLong();
    long wakeAtMs = row.getLong();
    int bodyBytes = row.getInt();
    int number = row.getInt();
    byte[] topic = new byte[row.getShort()];
    byte[] extra = new byte[row.getShort()];
    row.get(topic).get(extra);
    QueueId queue = new QueueId(new String(topic, UTF_8), number);
    return new RocksDbHoldRow(
        new HoldEntry(id, queue, kind, heldAtMs, wakeAtMs, Bytes.wrap(extra)), bodyBytes);
  }
}
