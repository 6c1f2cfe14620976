package io.escrowmq.broker.offsets;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;

/** The key of a group's offset in a queue, and of the offset's history. */
record OffsetKey(String group, QueueId queue) {
  Bytes bytes() {
    return Bytes.utf8(group + "@" + queue.topic() + "@" + queue.queue());
  }

  /** Parses a row key. Group and topic names cannot contain the separator. */
  static OffsetKey of(TableRow row) {
    String text = row.key().asUtf8();
    int first = text.indexOf('@');
    int last = text.lastIndexOf('@');
    return new OffsetKey(
        text.substring(0, first),
        new QueueId(
            text.substring(first + 1, last), Integer.parseInt(text, last + 1, text.length(), 10)));
  }
}
