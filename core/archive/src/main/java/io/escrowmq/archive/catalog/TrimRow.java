package io.escrowmq.archive.catalog;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records the {@link Mutation.Trim}s of one write batch, so that the trimmed messages also become
 * unreadable in the archive. The row is written in the same batch under a unique key, and merged
 * into the topic rows later. A trim therefore reads no row, and cannot conflict with an upload or
 * another trim.
 *
 * @param offsets the new minimum offsets by topic and queue number
 */
public record TrimRow(Map<String, Map<Integer, Long>> offsets) {

  static final String TABLE = "archive-trims";

  public Mutation put(Bytes uniqueKey) {
    ByteWriter out = new ByteWriter().number(1).number(offsets.size());
    new TreeMap<>(offsets)
        .forEach((topic, queues) ->
            out.text(topic)
                .list(
                    new TreeMap<>(queues).entrySet(),
                    (it, to) -> to.number(it.getKey()).number(it.getValue())));
    return new Mutation.Put(TABLE, uniqueKey, Bytes.wrap(out.toArray()));
  }

  static TrimRow decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("a trim of archived queues", row.value().toArray()).version(1);
    Map<String, Map<Integer, Long>> offsets = new HashMap<>();
    for (int topics = in.count(); topics > 0; topics--) {
      Map<Integer, Long> queues = offsets.computeIfAbsent(in.text(), _ -> new HashMap<>());
      for (int left = in.count(); left > 0; left--) {
        queues.put((int) in.number(), in.number());
      }
    }
    return new TrimRow(offsets);
  }
}
