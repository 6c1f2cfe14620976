package io.escrowmq.archive.catalog;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The upload progress of a queue.
 *
 * @param endOffset the first offset that is not uploaded
 * @param lastStoreMs the store time of the message before that offset
 */
public record UploadMark(long endOffset, long lastStoreMs) {

  static final UploadMark NONE = new UploadMark(0, Long.MIN_VALUE);

  static void write(Map<Integer, UploadMark> marks, ByteWriter out) {
    out.list(
        new TreeMap<>(marks).entrySet(),
        (it, to) ->
            to.number(it.getKey())
                .number(it.getValue().endOffset)
                .number(it.getValue().lastStoreMs));
  }

  static Map<Integer, UploadMark> read(ByteReader in) {
    return in
        .list(it -> Map.entry((int) it.number(), new UploadMark(it.number(), it.number())))
        .stream()
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
