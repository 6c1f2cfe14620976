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
   * A session that lags by at most this many messages gets catch-up reads of its own. A session
   * with more lag waits until the catch-up reader, which serves all lagging sessions, reaches its
   * position.
   */
  static final int NEAR_HEAD_MESSAGES = 16_384;

  final String topic;

  /** The name of the topic as devices write it: the first level of its MQTT topic names. */
  final String level;

  final Set<CatchUpCursor> lagging = new LinkedHashSet<>();

  /**
   * The cached pages, keyed by the sum of the queue offsets from which each page was read. See
   * {@link TopicPageCache}.
   */
  final NavigableMap<Long, TopicPageCache.Page> pages = new TreeMap<>();

  /**
   * The position of the head reader: for each queue, the offset of the next new message. All
   * earlier messages have been offered to every session that is not lagging.
   */
  final QueueOffsets head;

  /** The value of {@link #head} at the last checkpoint. */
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
   * Returns the position of the next catch-up read, or a negative value if no lagging session can
   * accept messages.
   *
   * <p>The reader moves from the oldest position to the newest and serves every session that it
   * passes, so many reconnecting sessions share the same reads. Every second read is for the
   * session with the least lag, if that lag is at most {@link #NEAR_HEAD_MESSAGES}.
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
