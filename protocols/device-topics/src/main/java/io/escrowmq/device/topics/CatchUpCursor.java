package io.escrowmq.device.topics;

/** The position of a session in a queue while the session lags behind the head reader. */
final class CatchUpCursor {

  final ConnectedSession session;
  final QueueFeed feed;

  /** Messages below this offset arrived while the session was disconnected. */
  final long liveFrom;

  /** The first offset that the session has not been offered. */
  long cursor;

  /** Whether the session is served from the page that is being read. */
  boolean inCurrentPage;

  private CatchUpCursor(ConnectedSession session, QueueFeed feed, long cursor, long liveFrom) {
    this.session = session;
    this.feed = feed;
    this.cursor = cursor;
    this.liveFrom = liveFrom;
  }

  static void begin(ConnectedSession session, QueueFeed feed, long cursor, long liveFrom) {
    CatchUpCursor catchUpCursor = new CatchUpCursor(session, feed, cursor, liveFrom);
    session.catchUpCursors.put(feed, catchUpCursor);
    feed.lagging.add(catchUpCursor);
    session.markChanged();
  }

  /**
   * Advances the cursor, and ends the catch-up when the cursor reaches the head. Before that, the
   * session row need not be marked as stale: any message that was delivered has already marked it.
   */
  void moveTo(long offset) {
    cursor = offset;
    if (cursor >= feed.head) {
      session.markChanged();
      end();
    }
  }

  /**
   * Stops at an offset for which the session has no room. If the cursor has advanced, the session's
   * other queues are served first.
   */
  void stopAt(long offset) {
    inCurrentPage = false;
    if (offset > cursor) {
      moveTo(offset);
      session.catchUpCursors.remove(feed);
      session.catchUpCursors.put(feed, this);
    }
  }

  void end() {
    inCurrentPage = false;
    session.catchUpCursors.remove(feed);
    feed.lagging.remove(this);
  }
}
