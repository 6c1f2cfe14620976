package io.escrowmq.device.topics;

/**
 * The position of a session in a queue while the session lags behind the head reader.
 */
final class Lag {

  final Session session;
  final Feed feed;

  /**
   * Messages below this offset arrived while the session was disconnected.
   */
  final long liveFrom;

  /**
   * The first offset that the session has not been offered.
   */
  long cursor;

  /**
   * Whether the session is served from the page that is being read.
   */
  boolean riding;

  private Lag(Session session, Feed feed, long cursor, long liveFrom) {
    this.session = session;
    this.feed = feed;
    this.cursor = cursor;
    this.liveFrom = liveFrom;
  }

  static void begin(Session session, Feed feed, long cursor, long liveFrom) {
    Lag lag = new Lag(session, feed, cursor, liveFrom);
    session.lags.put(feed, lag);
    feed.behind.add(lag);
    session.change();
  }

  /**
   * Advances the cursor. The session row may keep the earlier cursor, because any message delivered in between has already marked the row as stale.
   */
  void moveTo(long offset) {
    cursor = offset;
    if (cursor >= feed.head) {
      session.change();
      end();
    }
  }

  /**
   * Stops at an offset for which the session has no room. If the cursor has advanced, the session's other queues are served first.
   */
  void stopAt(long offset) {
    riding = false;
    if (offset > cursor) {
      moveTo(offset);
      session.lags.remove(feed);
      session.lags.put(feed, this);
    }
  }

  void end() {
    riding = false;
    session.lags.remove(feed);
    feed.behind.remove(this);
  }
}
