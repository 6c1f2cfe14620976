package io.escrowmq.device.topics;

import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** A queue that connected sessions read. */
final class Feed {

  /** Who is further behind has a long way of its own, and waits for the pass of the others. */
  static final int NEAR = 16_384;

  final QueueId queue;

  /** The first level of its paths. */
  final String level;

  final Set<Lag> behind = new LinkedHashSet<>();

  /** See {@link Pages}. */
  final NavigableMap<Long, Pages.Page> pages = new TreeMap<>();

  /** Sessions that are not behind have had everything below it. */
  long head;

  /** What its row was last told. */
  long storedHead = -1;

  boolean dropped;

  /** Whether its last read failed. */
  boolean failing;

  private long sweep;
  private boolean nearestNext;

  Feed(QueueId queue, String level, long head) {
    this.queue = queue;
    this.level = level;
    this.head = head;
  }

  /**
   * Where to read for those behind that have room; negative if none has. The reader goes on upwards
   * and takes along whom it passes, so that many who return cost one pass. Every other page is for
   * who is near the end, and need not wait for that pass.
   *
   * @param cursors of those behind that have room
   */
  long nextStart(LongStream cursors) {
    long lowest = Long.MAX_VALUE;
    long ahead = Long.MAX_VALUE;
    long nearest = -1;
    for (long cursor : cursors.toArray()) {
      lowest = Math.min(lowest, cursor);
      ahead = cursor >= sweep ? Math.min(ahead, cursor) : ahead;
      nearest = Math.max(nearest, cursor);
    }
    nearestNext &= head - nearest <= NEAR;
    if (nearest < 0 || nearestNext) {
      return nearest;
    }
    return ahead == Long.MAX_VALUE ? lowest : ahead;
  }

  /** The page of the last {@link #nextStart} ended here. */
  void passed(long end) {
    sweep = nearestNext ? sweep : end;
    nearestNext = !nearestNext;
  }
}
