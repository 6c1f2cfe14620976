package io.escrowmq.device.topics;

import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** The read state of a queue that connected sessions subscribe to. */
final class QueueFeed {

  /**
   * The maximum lag, in messages, at which a session gets priority. A session with more lag waits
   * for the shared catch-up pass.
   */
  static final int NEAR_HEAD_MESSAGES = 16_384;

  final QueueId queue;

  /** The first level of the paths in this queue. */
  final String level;

  final Set<CatchUpCursor> lagging = new LinkedHashSet<>();

  /** The cached pages by first offset. See {@link QueuePageCache}. */
  final NavigableMap<Long, QueuePageCache.Page> pages = new TreeMap<>();

  /** Sessions that are not lagging have been offered all messages below this offset. */
  long head;

  /** The head that was last written to the reader row. */
  long storedHead = -1;

  boolean dropped;

  /** Whether the last read of the queue failed. */
  boolean failing;

  private long sweep;
  private boolean nearestNext;

  QueueFeed(QueueId queue, String level, long head) {
    this.queue = queue;
    this.level = level;
    this.head = head;
  }

  /**
   * Returns the offset of the next catch-up read, or a negative value if no lagging session has
   * room. The reader sweeps upwards and serves every session that it passes, so many reconnecting
   * sessions share one pass. Every second page is read for the session nearest to the head, if that
   * session is near enough, so that it need not wait for the pass.
   *
   * @param cursors the cursors of the lagging sessions that have room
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
    nearestNext &= head - nearest <= NEAR_HEAD_MESSAGES;
    if (nearest < 0 || nearestNext) {
      return nearest;
    }
    return ahead == Long.MAX_VALUE ? lowest : ahead;
  }

  /** Records the end offset of the page that was read after the last {@link #nextStart}. */
  void onPageRead(long end) {
    sweep = nearestNext ? sweep : end;
    nearestNext = !nearestNext;
  }
}
