package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.Map;

/**
 * The stored offset up to which the server has offered a queue's new messages to connected
 * sessions. After a crash, each connected session resumes at this offset, unless its {@link
 * SessionRow} lists the queue as lagging.
 */
public record ReaderRow(QueueId queue, long offset) {

  private static final int FORMAT = 1;

  /** Returns the row key. */
  public Bytes key() {
    return Bytes.wrap(new ByteWriter().text16(queue.topic()).int32(queue.queue()).toArray());
  }

  /** Returns the row value. */
  public Bytes value() {
    return Bytes.wrap(new ByteWriter().int8(FORMAT).int64(offset).toArray());
  }

  /** Returns all stored reader offsets by queue. Blocks. */
  public static Map<QueueId, Long> offsets(SessionWriter sessionWriter) {
    Map<QueueId, Long> offsets = new HashMap<>();
    sessionWriter.scan(
        DeviceTable.READERS,
        Bytes.EMPTY,
        row -> {
          ReaderRow reader = of(row.key(), row.value());
          offsets.put(reader.queue(), reader.offset());
        });
    return offsets;
  }

  /** Decodes a row. */
  public static ReaderRow of(Bytes key, Bytes value) {
    ByteReader name = ByteReader.ofRow("a reader offset", key.toArray());
    ByteReader in = ByteReader.ofRow("a reader offset", value.toArray());
    DeviceTable.READERS.requireFormat(in.uint8(), FORMAT);
    return new ReaderRow(new QueueId(name.text16(), name.int32()), in.int64());
  }
}
