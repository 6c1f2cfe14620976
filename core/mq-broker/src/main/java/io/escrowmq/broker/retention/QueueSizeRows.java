package io.escrowmq.broker.retention;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the table {@code queue-sizes}; see {@code docs/internals/formats/queue-sizes.md}.
 * Stateless.
 */
final class QueueSizeRows {

  static final String TABLE = "queue-sizes";

  private static final int VERSION = 1;

  private QueueSizeRows() {}

  static Bytes key(QueueId queue) {
    return Bytes.utf8(queue.topic() + "@" + queue.queue());
  }

  static QueueId queueOf(TableRow row) {
    String key = row.key().asUtf8();
    int at = key.lastIndexOf('@');
    return new QueueId(key.substring(0, at), Integer.parseInt(key.substring(at + 1)));
  }

  /**
   * Returns the mutation that stores a queue's consecutive spans, or deletes the queue's row if the
   * list is empty.
   */
  static Mutation write(QueueId queue, List<SizeSpan> spans) {
    if (spans.isEmpty()) {
      return new Mutation.Delete(TABLE, key(queue));
    }
    ByteWriter out = new ByteWriter().int8(VERSION).int64(spans.getFirst().from());
    out.int32(spans.size());
    spans.forEach(span -> out.int64(span.to()).int64(span.lastTimeMs()).int64(span.bytes()));
    return new Mutation.Put(TABLE, key(queue), Bytes.wrap(out.toArray()));
  }

  static List<SizeSpan> decode(TableRow row) {
    ByteReader in =
        ByteReader.ofRow("size of " + row.key().asUtf8(), row.value().toArray(), VERSION);
    long from = in.int64();
    List<SizeSpan> spans = new ArrayList<>();
    for (int remaining = in.int32(); remaining > 0; remaining--) {
      spans.add(new SizeSpan(from, in.int64(), in.int64(), in.int64()));
      from = spans.getLast().to();
    }
    return spans;
  }
}
