package io.escrowmq.storage.jdbc.rows;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Splits rows into packets, for databases that limit the size of one request. */
public final class PacketSplitter {

  private static final int VALUE_BYTES = 10;

  private PacketSplitter() {}

  /** Splits the rows into parts of at most the given size. A larger row forms a part by itself. */
  public static List<List<@Nullable Object[]>> of(List<@Nullable Object[]> rows, int maxBytes) {
    List<List<@Nullable Object[]>> parts = new ArrayList<>();
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < rows.size(); i++) {
      int rowBytes = bytes(rows.get(i));
      if (i > from && bytes + rowBytes > maxBytes) {
        parts.add(rows.subList(from, i));
        from = i;
        bytes = 0;
      }
      bytes += rowBytes;
    }
    parts.add(rows.subList(from, rows.size()));
    return parts;
  }

  /** Returns an upper bound of the rows' size in a packet. */
  public static long bytes(List<@Nullable Object[]> rows) {
    long bytes = 0;
    for (@Nullable Object[] row : rows) {
      bytes += bytes(row);
    }
    return bytes;
  }

  /** Returns an upper bound of a row's size in a packet. */
  public static int bytes(@Nullable Object[] row) {
    int bytes = VALUE_BYTES * row.length;
    for (@Nullable Object value : row) {
      bytes +=
          switch (value) {
            case byte[] array -> array.length;
            case String text -> 3 * text.length();
            case null, default -> VALUE_BYTES;
          };
    }
    return bytes;
  }
}
