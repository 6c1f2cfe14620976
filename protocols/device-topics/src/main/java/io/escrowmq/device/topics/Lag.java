package io.escrowmq.device.topics;

/** Where a session is in a queue, while the reader at the end is beyond that. */
final class Lag {

  final Session session;
  final Feed feed;

  /** Messages below it came while the session was away. */
  final long liveFrom;

  /** The first offset that it has not had. */
  long cursor;

  /** Whether it goes along with the page that is being read. */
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
   * Its row may keep the earlier cursor: what it was sent on the way has changed the row anyway.
   */
  void moveTo(long offset) {
    cursor = offset;
    if (cursor >= feed.head) {
      session.change();
      end();
    }
  }

  /** The session has no room for the message at this offset; its other queues come first. */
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
