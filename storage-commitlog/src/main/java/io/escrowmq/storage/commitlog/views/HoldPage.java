package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Merges the holds in memory and in the database into one ordered page. The holds in memory must be
 * added first, so that a hold that moves to the database meanwhile is not missed. A hold that is
 * seen in both places counts once, in its in-memory version.
 */
final class HoldPage {

  private final Function<HoldEntry, byte[]> order;
  private final byte[] from;
  private final byte[] end;
  private final int limit;
  private final Set<HoldId> buffered = new HashSet<>();
  private final TreeMap<byte[], HoldEntry> entries = new TreeMap<>(Arrays::compareUnsigned);
  private int stored;

  /**
   * Creates an empty page.
   *
   * @param order the key whose unsigned bytes order the holds
   * @param from the first key of the range, inclusive
   * @param end the end of the range, exclusive
   * @param limit the maximum number of holds on the page
   */
  HoldPage(Function<HoldEntry, byte[]> order, byte[] from, byte[] end, int limit) {
    this.order = order;
    this.from = from;
    this.end = end;
    this.limit = limit;
  }

  /**
   * Adds a hold from memory, unless it is outside the range or sorts after a full page. The page is
   * trimmed after each call, because the caller offers all buffered holds, which may be thousands.
   */
  void buffered(HoldEntry entry) {
    byte[] key = order.apply(entry);
    if (Arrays.compareUnsigned(key, from) < 0 || Arrays.compareUnsigned(key, last()) >= 0) {
      return;
    }
    buffered.add(entry.id());
    entries.put(key, entry);
    if (entries.size() > limit) {
      Map.Entry<byte[], HoldEntry> behind = entries.pollLastEntry();
      buffered.remove(behind.getValue().id());
    }
  }

  private byte[] last() {
    return entries.isEmpty() || entries.size() < limit ? end : entries.lastKey();
  }

  /** Adds a hold from the database, which must be in the range. */
  void stored(HoldEntry entry) {
    if (!buffered.contains(entry.id())) {
      entries.put(order.apply(entry), entry);
      stored++;
    }
  }

  /** Returns whether enough holds have been read from the database, which returns them in order. */
  boolean isFull() {
    return stored >= limit;
  }

  List<HoldEntry> holds() {
    return entries.values().stream().limit(limit).toList();
  }
}
