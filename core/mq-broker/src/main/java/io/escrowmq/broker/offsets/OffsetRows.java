package io.escrowmq.broker.offsets;

import java.util.function.BiConsumer;
import java.nio.ByteBuffer;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import java.util.HashMap;
import java.util.Map;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import java.util.stream.Stream;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Tables;
import java.util.TreeMap;
/** Encodes and decodes the rows of the {@link OffsetTable}. */
final class OffsetRows {

  record Key(String group, QueueId queue) {
    Bytes bytes() {
      return Bytes.utf8(group + "@" + queue.topic() + "@" + queue.queue());
    }

    /** Parses a row key. Group and topic names cannot contain the separator. */
    static Key of(TableRow row) {
      String text = row.key().asUtf8();
      int first = text.indexOf('@');
      int last = text.lastIndexOf('@');
      return new Key(
          text.substring(0, first),
          new QueueId(
              text.substring(first + 1, last),
              Integer.parseInt(text, last + 1, text.length(), 10)));
    }
  }

  private OffsetRows() {}

  static Mutation.Put put(String group, QueueId queue, long offset) {
    Key key = new Key(group, queue);
    byte[] value = ByteBuffer.allocate(Long.BYTES).putLong(offset).array();
    return new Mutation.Put(OffsetTable.TABLE, key.bytes(), Bytes.wrap(value));
  }

  static Mutation.Put putReset(String group, QueueId queue, long offset) {
        byte[] value = new ByteWriter().int64(offset).int8(1).toArray();
        return new Mutation.Put(OffsetTable.TABLE, new Key(group, queue).bytes(), Bytes.wrap(value));
}

  static Map<String, Map<QueueId, Long>> resetsIn(Tables tables) {
    Map<String, Map<QueueId, Long>> found = new HashMap<>();
    for (TableRow row : TableScan.all(tables, OffsetTable.TABLE)) {
      if (row.value().toArray().length > Long.BYTES) {
        Key key = Key.of(row);
        found.computeIfAbsent(key.group(), _ -> new HashMap<>()).put(key.queue(), decode(row));
      }
    }
    return found;
}

  static Map<String, Map<QueueId, Long>> byGroup(
      Stream<TableRow> rows, Map<Key, Long> unwritten) {
    Map<String, Map<QueueId, Long>> offsets = new HashMap<>();
    BiConsumer<Key, Long> add =
        (key, offset) ->
            offsets.computeIfAbsent(key.group(), _ -> new HashMap<>()).put(key.queue(), offset);
    rows.forEach(row -> add.accept(Key.of(row), decode(row)));
    unwritten.forEach(add);
    return new TreeMap<>(offsets);
  }

  static String nameOf(QueueId queue) {
    return queue.topic() + "-" + queue.queue();
  }

  static long decode(TableRow row) {
    return ByteBuffer.wrap(row.value().toArray()).getLong();
  }
}
