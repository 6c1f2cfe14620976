package io.escrowmq.broker.checkpoints;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueId;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The committed offsets of a group at one time, as a checkpoint contains them. */
record GroupPositions(String incarnation, long atMs, SortedMap<QueueId, Position> queues) {

  private static final int VERSION = 1;

  /**
   * The position in one queue.
   *
   * @param resetCount the number of an operator's resets so far
   */
  record Position(long offset, long resetCount) {}

  Position in(QueueId queue) {
    return queues.getOrDefault(queue, new Position(0, 0));
  }

  String encode() {
    Map<String, List<QueueId>> byTopic =
        queues.keySet().stream()
            .collect(Collectors.groupingBy(QueueId::topic, TreeMap::new, Collectors.toList()));
    ByteWriter out = new ByteWriter().int8(VERSION).text(incarnation).int64(atMs);
    out.list(
        byTopic.entrySet(),
        (topic, _) ->
            out.text(topic.getKey())
                .list(
                    topic.getValue(),
                    (queue, _) ->
                        out.number(queue.queue())
                            .number(in(queue).offset())
                            .number(in(queue).resetCount())));
    return Base64.getEncoder().encodeToString(out.toArray());
  }

  /** Throws {@link IllegalArgumentException} if the text is malformed. */
  static GroupPositions decode(String text) {
    ByteReader in = new ByteReader(Base64.getDecoder().decode(text));
    if (in.uint8() != VERSION) {
      throw in.malformed("the version is unknown");
    }
    GroupPositions positions = new GroupPositions(in.text(), in.int64(), new TreeMap<>());
    for (int topics = in.count(); topics > 0; topics--) {
      String topic = in.text();
      for (int queues = in.count(); queues > 0; queues--) {
        positions.queues.put(
            new QueueId(topic, in.between(0, Integer.MAX_VALUE)),
            new Position(in.number(), in.number()));
      }
    }
    return positions;
  }
}
