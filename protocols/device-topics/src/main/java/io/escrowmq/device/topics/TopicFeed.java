package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** The read state of a topic that connected sessions subscribe to. */
final class TopicFeed {

  /**
   * The maximum lag, in messages, at which a session gets priority. A session with more lag waits
   * for the shared catch-up pass.
   */
  static final int NEAR_HEAD_MESSAGES = 16_384;

  final String topic;

  /** The first level of the paths in this topic. */
  final String level;

  final Set<CatchUpCursor> lagging = new LinkedHashSet<>();

  /** The cached pages by the sum of their first offsets. See {@link TopicPageCache}. */
  final NavigableMap<Long, TopicPageCache.Page> pages = new TreeMap<>();

  /** Sessions that are not lagging have been offered all messages below these offsets. */
  final QueueOffsets head;

  /** The head that was last written to the reader rows. */
  final QueueOffsets storedHead = new QueueOffsets();

  boolean dropped;

  /** Whether the last read of the topic failed. */
  boolean failing;

  private long sweepPosition;
  private boolean leastLagIsNext;

  TopicFeed(String topic, String level, QueueOffsets head) {
    this.topic = topic;
    this.level = level;
    this.head = head;
  }

  QueueId queue(int number) {
    return new QueueId(topic, number);
  }

  /**
   * Returns the position of the next catch-up read, or a negative value if no lagging session has
   * room. The reader sweeps upwards and serves every session that it passes, so many reconnecting
   * sessions share one pass. Every second page is read for the session nearest to the head, if that
   * session is near enough, so that it need not wait for the pass.
   *
   * @param cursors the positions of the lagging sessions that have room; see {@link
   *     QueueOffsets#sum}
   */
  long nextStart(LongStream cursors) {
    long lowest = Long.MAX_VALUE;
    long ahead = Long.MAX_VALUE;
    long nearest = -1;
    for (long cursor : cursors.toArray()) {
      lowest = Math.min(lowest, cursor);
      ahead = cursor >= sweepPosition ? Math.min(ahead, cursor) : ahead;
      nearest = Math.max(nearest, cursor);
    }
    leastLagIsNext &= head.sum() - nearest <= NEAR_HEAD_MESSAGES;
    if (nearest < 0 || leastLagIsNext) {
      return nearest;
    }
    return ahead == Long.MAX_VALUE ? lowest : ahead;
  }

  /** Records the end position of the page that was read after the last {@link #nextStart}. */
  void onPageRead(long end) {
    sweepPosition = leastLagIsNext ? sweepPosition : end;
    leastLagIsNext = !leastLagIsNext;
  }
}
