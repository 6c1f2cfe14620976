package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.QueueOffsets;
import java.util.HashSet;
import java.util.Set;

/**
 * The read position of a session that lags behind the newest messages of a topic, because the
 * client was disconnected or slow. The cursor ends when the session has caught up. See {@link
 * SessionQueueReaders}.
 */
final class CatchUpCursor {
  final ConnectedSession session;
  final TopicFeed feed;

  /**
   * The head reader's offsets when the session began to lag. QoS 0 messages below these offsets are
   * skipped, because they arrived while the session was disconnected.
   */
  final QueueOffsets liveFrom;

  /** For each queue, the offset of the next message to deliver to the session. */
  final QueueOffsets cursor;

  /**
   * The paths whose QoS 0 messages are delivered even if they arrived while the session was
   * disconnected.
   */
  final Set<String> keptPaths = new HashSet<>(0);

  /**
   * Whether the session still takes messages from the page that the catch-up reader is delivering.
   */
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
   * Advances the cursor, and ends the catch-up if the cursor has reached the newest messages.
   * Advancing alone does not mark the session for the next checkpoint, because each delivery of a
   * QoS 1 or 2 message has already marked it.
   */
  void moveTo(QueueOffsets offsets) {
    cursor.advanceTo(offsets);
    if (cursor.hasReached(feed.head)) {
      markChanged();
      end();
    }
  }

  /**
   * Stops the cursor before a message that the session cannot accept yet. If the cursor has
   * advanced, its topic moves to the end of {@code ConnectedSession.catchUpCursors}, so that the
   * session's other lagging topics are served first.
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
