package io.escrowmq.broker.compaction;

import io.escrowmq.broker.blocks.BlockHeader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * The last offset of each key in a range of a queue. Holds whole keys instead of hashes, so that a
 * collision can never delete a message. Not thread-safe.
 */
final class KeyOffsetMap {

  /** The estimated heap size of an entry, without the characters of its key. */
  private static final int ENTRY_BYTES = 104;

  private final Map<String, Long> lastOffsets = new HashMap<>();
  private long heapBytes;

  void put(String key, long offset) {
    if (lastOffsets.put(key, offset) == null) {
      heapBytes += ENTRY_BYTES + (long) Character.BYTES * key.length();
    }
  }

  long heapBytes() {
    return heapBytes;
  }

  boolean hasNewer(String key, long offset) {
    Long last = lastOffsets.get(key);
    return last != null && last > offset;
  }

  /**
   * Returns a predicate that tests whether a key hash from a block header matches any key in this
   * map.
   */
  IntPredicate hashes() {
    int[] sorted = lastOffsets.keySet().stream().mapToInt(BlockHeader::hashOf).sorted().toArray();
    return hash -> Arrays.binarySearch(sorted, hash) >= 0;
  }
}
