package io.escrowmq.device.topics;

/** The position of a session in a queue while the session lags behind the head reader. */
final class CatchUpCursor {

  final ConnectedSession connectedSession;
  final QueueFeed queueFeed;

  /** Messages below this offset arrived while the session was disconnected. */
  final long liveFrom;

  /** The first offset that the session has not been offered. */
  long cursor;

  /** Whether the session is served from the page that is being read. */
  boolean inCurrentPage;

  private CatchUpCursor(
      ConnectedSession connectedSession, QueueFeed queueFeed, long cursor, long liveFrom) {
    this.connectedSession = connectedSession;
    this.queueFeed = queueFeed;
    this.cursor = cursor;
    this.liveFrom = liveFrom;
  }

  static void begin(
      ConnectedSession connectedSession, QueueFeed queueFeed, long cursor, long liveFrom) {
    CatchUpCursor catchUpCursor = new CatchUpCursor(connectedSession, queueFeed, cursor, liveFrom);
    connectedSession.catchUpCursors.put(queueFeed, catchUpCursor);
    queueFeed.lagging.add(catchUpCursor);
    connectedSession.markChanged();
  }

  /**
   * Advances the cursor, and ends the catch-up when the cursor reaches the head. Before that, the
   * session row need not be marked as stale: any message that was delivered has already marked it.
   */
  void moveTo(long offset) {
    cursor = offset;
    if (cursor >= queueFeed.head) {
      connectedSession.markChanged();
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
      connectedSession.catchUpCursors.remove(queueFeed);
      connectedSession.catchUpCursors.put(queueFeed, this);
    }
  }

  void end() {
    inCurrentPage = false;
    connectedSession.catchUpCursors.remove(queueFeed);
    queueFeed.lagging.remove(this);
  }
}
