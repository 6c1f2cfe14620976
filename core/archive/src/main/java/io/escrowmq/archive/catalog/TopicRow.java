package io.escrowmq.archive.catalog;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The catalog row of an archived topic. The topic's objects are numbered consecutively.
 *
 * @param firstNumber the first object that is still in the bucket
 * @param liveNumber the first object that may have readable messages
 * @param sizeBytes the total size of the topic's objects in the bucket
 * @param dropped whether an operator has removed the topic from the archive
 * @param startOffsets by queue, the first offset that may be read from the archive
 */
public record TopicRow(
    String topic,
    long firstNumber,
    long liveNumber,
    long nextNumber,
    long sizeBytes,
    Bytes lastSha256,
    boolean dropped,
    Map<Integer, UploadMark> marks,
    Map<Integer, Long> startOffsets) {

  static final String TABLE = "archive-topics";

  static TopicRow empty(String topic) {
    return new TopicRow(topic, 0, 0, 0, 0, Bytes.EMPTY, false, Map.of(), Map.of());
  }

  public UploadMark mark(int queue) {
    return marks.getOrDefault(queue, UploadMark.NONE);
  }

  public long startOffset(int queue) {
    return startOffsets.getOrDefault(queue, 0L);
  }

  /**
   * Finds the first unexpired object that satisfies {@code reached}, by binary search. Returns the
   * last object if none satisfies it.
   */
  public ObjectRow firstObject(LongFunction<ObjectRow> rows, Predicate<ObjectRow> reached) {
    long low = liveNumber;
    long high = nextNumber - 1;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (reached.test(rows.apply(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return rows.apply(high);
  }

  /** Returns a copy of this row that includes a newly uploaded object. */
  public TopicRow with(ObjectRow added) {
    return new TopicRow(
        topic,
        firstNumber,
        liveNumber,
        nextNumber + 1,
        sizeBytes + added.sizeBytes(),
        added.sha256(),
        dropped,
        added.marks(),
        startOffsets);
  }

  /** Returns a copy of this row without the topic's oldest object, which has been deleted. */
  public TopicRow without(ObjectRow first) {
    return new TopicRow(
        topic,
        firstNumber + 1,
        liveNumber,
        nextNumber,
        sizeBytes - first.sizeBytes(),
        lastSha256,
        dropped,
        marks,
        startOffsets);
  }

  public TopicRow withLiveNumber(long number) {
    return new TopicRow(
        topic,
        firstNumber,
        number,
        nextNumber,
        sizeBytes,
        lastSha256,
        dropped,
        marks,
        startOffsets);
  }

  /** Returns a copy with the start offsets raised to the given ones. No start offset is lowered. */
  public TopicRow startingAt(Map<Integer, Long> offsets) {
    Map<Integer, Long> raised = new HashMap<>(startOffsets);
    offsets.forEach((queue, offset) -> raised.merge(queue, offset, Math::max));
    return new TopicRow(
        topic,
        firstNumber,
        liveNumber,
        nextNumber,
        sizeBytes,
        lastSha256,
        dropped,
        marks,
        Map.copyOf(raised));
  }

  /**
   * Returns a copy whose start offsets lie past all uploaded messages, so that none is readable.
   */
  public TopicRow emptied(boolean isDropped) {
    Map<Integer, Long> ends = new HashMap<>(startOffsets);
    marks.forEach((queue, mark) -> ends.merge(queue, mark.endOffset(), Math::max));
    return new TopicRow(
        topic,
        firstNumber,
        liveNumber,
        nextNumber,
        sizeBytes,
        lastSha256,
        isDropped,
        marks,
        Map.copyOf(ends));
  }

  Mutation put() {
    ByteWriter out = new ByteWriter().number(1).number(firstNumber).number(liveNumber);
    out.number(nextNumber).number(sizeBytes).bytes(lastSha256.toArray()).bool(dropped);
    UploadMark.write(marks, out);
    out.list(
        new TreeMap<>(startOffsets).entrySet(),
        (it, to) -> to.number(it.getKey()).number(it.getValue()));
    return new Mutation.Put(TABLE, Bytes.utf8(topic), Bytes.wrap(out.toArray()));
  }

  static TopicRow decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("an archived topic", row.value().toArray()).version(1);
    return new TopicRow(
        row.key().asUtf8(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        Bytes.wrap(in.bytes()),
        in.bool(),
        UploadMark.read(in),
        in.list(it -> Map.entry((int) it.number(), it.number())).stream()
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue)));
  }
}
