package io.escrowmq.device.topics;

import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** A queue that connected sessions read. */
final class Feed {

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
   * Where to read for those behind that have room; negative if none has. Every other page goes on
   * upwards and takes along whom it passes, so that many who return cost one pass. The others are
   * for who is nearest to the end, and need not wait for that pass.
   */
  long nextStart() {
    long lowest = Long.MAX_VALUE;
    long ahead = Long.MAX_VALUE;
    long nearest = -1;
    for (Lag lag : behind) {
      if (lag.session.hasRoom()) {
        lowest = Math.min(lowest, lag.cursor);
        ahead = lag.cursor >= sweep ? Math.min(ahead, lag.cursor) : ahead;
        nearest = Math.max(nearest, lag.cursor);
      }
    }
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
