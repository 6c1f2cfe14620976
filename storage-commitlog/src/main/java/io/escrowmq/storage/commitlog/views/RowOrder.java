package io.escrowmq.storage.commitlog.views;

import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * Visits rows approximately in the unsigned order of one column, because a sorted table inserts
 * rows in key order several times faster than at random. The sort array, 8 bytes per row of the
 * largest input so far, is reused, because allocating arrays of this size triggers a garbage
 * collection of the whole heap. Not thread-safe.
 */
final class RowOrder {

  private long[] order = new long[0];

  void visit(RowBuffer rows, int word, IntConsumer visitor) {
    int size = rows.size();
    int rowBits = Math.max(1, Integer.SIZE - Integer.numberOfLeadingZeros(size));
    long rowMask = (1L << rowBits) - 1;
    if (order.length < size) {
      order = new long[1 << rowBits];
    }
    for (int row = 0; row < size; row++) {
      order[row] = (rows.get(row, word) & ~rowMask | row) ^ Long.MIN_VALUE;
    }
    Arrays.sort(order, 0, size);
    for (int i = 0; i < size; i++) {
      visitor.accept((int) (order[i] & rowMask));
    }
  }
}
