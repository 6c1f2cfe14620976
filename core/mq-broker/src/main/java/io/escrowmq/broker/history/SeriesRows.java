package io.escrowmq.broker.history;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Encodes the series of a slot. Many series share a row, because a row for each would cost more
 * than its values.
 */
final class SeriesRows {

  static final String TABLE = "history-series";

  /** Two of 11,000 names have the same id with a probability of 1 in 4 million. */
  private static final int ID_BITS = 48;

  private static final int SERIES_PER_ROW = 256;

  /** Lets one batch delete the 76 slots that can lie within an hour. */
  private static final int MAX_ROWS = 48;

  private static final int FIELDS = 8;

  private SeriesRows() {}

  /**
   * Returns a hash of the name, so that the size of the history does not depend on the length of
   * names.
   */
  static long idOf(SeriesName name) {
    byte[] hash = HashFunctions.sha256(name.kind() + ":" + name.name());
    return ByteBuffer.wrap(hash).getLong() >>> (Long.SIZE - ID_BITS);
  }

  static int rowOf(long id, int rows) {
    return (int) ((id * rows) >>> ID_BITS);
  }

  /** Returns the values of a slot's rows; none if no series is active. */
  static List<Bytes> encode(Map<Long, SeriesValues> series) {
    int count = Math.min(MAX_ROWS, Math.ceilDiv(series.size(), SERIES_PER_ROW));
    List<ByteWriter> rows = Stream.generate(ByteWriter::new).limit(count).toList();
    long[] previousIds = new long[count];
    new TreeMap<>(series)
        .forEach((id, values) -> {
          int row = rowOf(id, count);
          write(values, rows.get(row).varint(id - previousIds[row]));
          previousIds[row] = id;
        });
    return rows.stream().map(row -> Bytes.wrap(row.toArray())).toList();
  }

  static Map<Long, SeriesValues> decode(Bytes row) {
    Map<Long, SeriesValues> series = new HashMap<>();
    ByteReader in = ByteReader.ofRow("a row of the history", row.toArray());
    long id = 0;
    while (in.hasMore()) {
      id += in.varint();
      series.put(id, read(in));
    }
    return series;
  }

  private static void write(SeriesValues values, ByteWriter out) {
    long[] fields = {
      values.in(),
      values.out(),
      values.deadLetters(),
      values.peakInPerMinute(),
      values.peakOutPerMinute(),
      values.lag(),
      values.acknowledgeP50Us(),
      values.acknowledgeP99Us()
    };
    int present = 0;
    for (int i = 0; i < FIELDS; i++) {
      present |= fields[i] == 0 ? 0 : 1 << i;
    }
    out.int8(present);
    for (long field : fields) {
      if (field != 0) {
        out.varint(field);
      }
    }
  }

  private static SeriesValues read(ByteReader in) {
    int present = in.uint8();
    long[] fields = new long[FIELDS];
    for (int i = 0; i < FIELDS; i++) {
      fields[i] = (present & (1 << i)) == 0 ? 0 : in.varint();
    }
    return new SeriesValues(
        fields[0], fields[1], fields[2], fields[3], fields[4], fields[5], fields[6], fields[7]);
  }
}
