package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.QueueOffsets;
import java.util.HashSet;
import java.util.Set;

/**
 * The position of a session in a topic while the session lags behind the head reader, which
 * delivers the topic's new messages. See {@link SessionQueueReaders}.
 */
final class CatchUpCursor {
  final ConnectedSession session;
  final TopicFeed feed;

  /** Messages below these offsets arrived while the session was disconnected. */
  final QueueOffsets liveFrom;

  /** The first offsets that the session has not been offered. */
  final QueueOffsets cursor;

  /**
   * The paths whose QoS 0 messages are delivered even if they arrived while the session was
   * disconnected.
   */
  final Set<String> keptPaths = new HashSet<>(0);

  /** Whether the session is served from the page that is being read. */
  boolean inCurrentPage;

  private CatchUpCursor(ConnectedSession session, TopicFeed feed, QueueOffsets cursor) {
    this.session = session;
    this.feed = feed;
    this.cursor = cursor.copy();
    this.liveFrom = feed.head.copy();
  }

  static void begin(ConnectedSession session, TopicFeed feed, QueueOffsets cursor) {
    CatchUpCursor catchUpCursor = new CatchUpCursor(session, feed, cursor);
    session.catchUpCursors.put(feed.topic, catchUpCursor);
    feed.lagging.add(catchUpCursor);
    catchUpCursor.markChanged();
  }

  void markChanged() {
    session.changes.topic(feed.topic);
    session.markChanged();
  }

  /**
   * Advances the cursor, and ends the catch-up when the cursor reaches the head. Before that, the
   * session row need not be marked as stale: any message that was delivered has already marked it.
   */
  void moveTo(QueueOffsets offsets) {
    cursor.advanceTo(offsets);
    if (cursor.hasReached(feed.head)) {
      markChanged();
      end();
    }
  }

  /**
   * Stops before a message for which the session has no room. If the cursor has advanced, the
   * session's other topics are served first.
   */
  void stopAt(QueueOffsets offsets) {
    inCurrentPage = false;
    if (!cursor.hasReached(offsets)) {
      cursor.advanceTo(offsets);
      session.catchUpCursors.remove(feed.topic);
      session.catchUpCursors.put(feed.topic, this);
    }
  }

  void end() {
    inCurrentPage = false;
    session.catchUpCursors.remove(feed.topic);
    feed.lagging.remove(this);
  }
}
