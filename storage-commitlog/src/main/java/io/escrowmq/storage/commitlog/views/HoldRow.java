package io.escrowmq.storage.commitlog.views;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.ByteBuffer;

/**
 * The index row of a held message that is not decided yet. The message itself is in the log. The
 * key hashes enter the key index when the message is released.
 */
public record HoldRow(HoldEntry entry, BodyRef body, IndexKeys keys) {

  byte[] encode() {
    byte[] topic = entry.queue().topic().getBytes(UTF_8);
    byte[] extra = entry.attributes().toArray();
    ByteBuffer row =
        ByteBuffer.allocate(
            3 * Short.BYTES
                + 3 * Integer.BYTES
                + (3 + keys.size()) * Long.BYTES
                + keys.size()
                + topic.length
                + extra.length);
    row.putLong(entry.heldAtMs()).putLong(entry.wakeAtMs());
    row.putLong(body.position()).putInt(body.offset()).putInt(body.size());
    row.putInt(entry.queue().queue());
    row.putShort((short) topic.length).putShort((short) extra.length);
    row.putShort((short) keys.size());
    row.put(topic).put(extra);
    for (int i = 0; i < keys.size(); i++) {
      row.putLong(keys.hash(i));
    }
    for (int i = 0; i < keys.size(); i++) {
      row.put(keys.partition(i));
    }
    return row.array();
  }

  static HoldRow decode(HoldKind kind, HoldId id, byte[] value) {
    ByteBuffer row = ByteBuffer.wrap(value);
    long heldAtMs = row.getLong();
    long wakeAtMs = row.getLong();
    BodyRef body = new BodyRef(row.getLong(), row.getInt(), row.getInt());
    int number = row.getInt();
    byte[] topic = new byte[row.getShort()];
    byte[] extra = new byte[row.getShort()];
    long[] keys = new long[row.getShort()];
    row.get(topic).get(extra);
    row.asLongBuffer().get(keys);
    row.position(row.position() + keys.length * Long.BYTES);
    // The rows of earlier releases end here, so their partitions stay unknown.
    byte[] partitions = new byte[keys.length];
    if (row.hasRemaining()) {
      row.get(partitions);
    }
    QueueId queue = new QueueId(new String(topic, UTF_8), number);
    HoldEntry entry = new HoldEntry(id, queue, kind, heldAtMs, wakeAtMs, Bytes.wrap(extra));
    return new HoldRow(entry, body, IndexKeys.wrap(keys, partitions, keys.length));
  }
}
