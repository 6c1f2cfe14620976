package io.escrowmq.storage.commitlog.views;

import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * Lists the low 32 bits of the hashes in the packed rows, by day and {@linkplain IndexKeys
 * partition}. A key has another slot in each topic, but one partition, so a lookup in 1,000 topics
 * reads a 200th of the bytes that the packed rows would take. The rows use the slots after those of
 * {@link KeyRowFormat#PACKED}, where earlier releases search nothing, but delete expired days.
 * Thread-safe.
 */
final class KeySummary {

  private static final int PREFIX_BYTES = Integer.BYTES + Short.BYTES;
  private static final int FILTER_SIZE = 1 << 16;
  private static final int INITIAL_ROW_HASHES = 64;

  private final ViewStore store;
  private final long firstDay;

  KeySummary(ViewStore store) {
    this.store = store;
    // The positions differ if an earlier release has packed keys, before an upgrade or after a
    // rollback.
    boolean current =
        MetadataRows.number(store, MetadataRows.KEY_SUMMARY_POSITION)
            == MetadataRows.number(store, MetadataRows.PACKED_KEYS_POSITION);
    this.firstDay =
        current
            ? MetadataRows.number(store, MetadataRows.KEY_SUMMARY_DAY)
            : KeyIndex.dayOf(MetadataRows.number(store, MetadataRows.PACKED_KEYS_TIME)) + 1L;
  }

  /** Returns whether the summary has all packed keys of the day. */
  boolean covers(int day) {
    return day >= firstDay;
  }

  /** Returns those of the partition's hashes that a packed row of the day may have. */
  Set<Long> present(Set<Long> hashes, byte partition, int day) {
    // The low bits exclude nearly all entries without boxing them.
    boolean[] lowBits = new boolean[FILTER_SIZE];
    for (long hash : hashes) {
      lowBits[(int) hash & (FILTER_SIZE - 1)] = true;
    }
    Set<Integer> listed = new HashSet<>();
    for (byte one : new byte[] {partition, IndexKeys.UNKNOWN_PARTITION}) {
      int number = Byte.toUnsignedInt(one);
      store.scan(
          ViewFamily.KEYS,
          prefix(day, number),
          prefix(day, number + 1),
          (_, value) -> {
            int[] entries = new int[value.length / Integer.BYTES];
            ByteBuffer.wrap(value).asIntBuffer().get(entries);
            for (int entry : entries) {
              if (lowBits[entry & (FILTER_SIZE - 1)]) {
                listed.add(entry);
              }
            }
            return true;
          });
    }
    Set<Long> found = new HashSet<>(hashes);
    found.removeIf(hash -> !listed.contains(hash.intValue()));
    return found;
  }

  Writer writer(RowSink sink) {
    return new Writer(sink);
  }

  private static byte[] prefix(int day, int partition) {
    return ByteBuffer.allocate(PREFIX_BYTES)
        .putInt(KeyRowFormat.PACKED.storedDay(day))
        .putShort((short) (KeyRowFormat.SLOTS + partition))
        .array();
  }

  /** Summarizes the keys of one {@link KeyRowPacker}. Not thread-safe. */
  final class Writer {
    private final RowSink sink;
    private final int[][] rows = new int[IndexKeys.PARTITIONS][INITIAL_ROW_HASHES];
    private final int[] sizes = new int[IndexKeys.PARTITIONS];
    private long highestPosition;

    private Writer(RowSink sink) {
      this.sink = sink;
    }

    void add(long hash, byte partition, long position) {
      int row = Byte.toUnsignedInt(partition);
      highestPosition = Math.max(highestPosition, position);
      // Omitting repetitions keeps the partition of a very common key small.
      if (sizes[row] == 0 || rows[row][sizes[row] - 1] != (int) hash) {
        append(row, (int) hash);
      }
    }

    /** Writes the keys that were added since the last call, which must all be of the day. */
    void closeRows(int day, long newestMs) {
      for (int row = 0; row < rows.length; row++) {
        // The retention of earlier releases reads every value as int64 numbers.
        if (sizes[row] % 2 != 0) {
          append(row, rows[row][0]);
        }
        if (sizes[row] > 0) {
          ByteBuffer key = ByteBuffer.allocate(PREFIX_BYTES + 2 * Long.BYTES);
          key.put(prefix(day, row)).putLong(~newestMs).putLong(~highestPosition);
          ByteBuffer value = ByteBuffer.allocate(sizes[row] * Integer.BYTES);
          value.asIntBuffer().put(rows[row], 0, sizes[row]);
          sink.put(ViewFamily.KEYS, key.array(), value.array());
          sizes[row] = 0;
        }
      }
    }

    /** Records that the summary reaches the newest packed entry. */
    void finish(long packedPosition) {
      MetadataRows.put(sink, MetadataRows.KEY_SUMMARY_DAY, firstDay);
      MetadataRows.put(sink, MetadataRows.KEY_SUMMARY_POSITION, packedPosition);
    }

    private void append(int row, int hash) {
      if (sizes[row] == rows[row].length) {
        rows[row] = Arrays.copyOf(rows[row], 2 * sizes[row]);
      }
      rows[row][sizes[row]++] = hash;
    }
  }
}
