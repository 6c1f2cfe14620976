package io.escrowmq.device.topics.rows;

import io.escrowmq.device.topics.messages.FieldReader;
import io.escrowmq.device.topics.messages.FieldWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.Map;

/** Connected sessions have had everything below this offset, unless their rows say otherwise. */
public record ReaderRow(QueueId queue, long offset) {

  private static final int FORMAT = 1;

  /** The key of its row. */
  public Bytes key() {
    return Bytes.wrap(new FieldWriter().text(queue.topic()).number(queue.queue(), 4).toArray());
  }

  /** The value of its row. */
  public Bytes value() {
    return Bytes.wrap(new FieldWriter().number(FORMAT, 1).number(offset, 8).toArray());
  }

  /** All that are stored, by their queues. Blocks. */
  public static Map<QueueId, Long> offsets(Journal journal) {
    Map<QueueId, Long> offsets = new HashMap<>();
    journal.scan(
        DeviceTable.READERS,
        Bytes.EMPTY,
        row -> {
          ReaderRow reader = of(row.key(), row.value());
          offsets.put(reader.queue(), reader.offset());
        });
    return offsets;
  }

  /** What a row says. */
  public static ReaderRow of(Bytes key, Bytes value) {
    FieldReader name = new FieldReader(key.toArray());
    FieldReader in = new FieldReader(value.toArray());
    DeviceTable.READERS.requireFormat(in.small(1), FORMAT);
    return new ReaderRow(new QueueId(name.text(), name.small(4)), in.number(8));
  }
}
