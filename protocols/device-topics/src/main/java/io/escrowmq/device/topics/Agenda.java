package io.escrowmq.device.topics;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the sessions that have pending work. A session appears at most once in each collection.
 */
final class Agenda {

  /**
   * The limit, across all sessions, for messages that wait for row writes. These messages are decompressed, and no connection accounts for them yet.
   */
  private static final int MOST_WAITING_BYTES = 16 << 20;

  /**
   * Sessions that may have room for more messages.
   */
  final Set<Session> woken = new LinkedHashSet<>();

  /**
   * Sessions that wait for a condition without a notification. They are woken at the next tick.
   */
  final Set<Session> polling = new LinkedHashSet<>();

  /**
   * Sessions that wait until the total size of the messages waiting for row writes is below the limit.
   */
  private final Set<Session> crowdedOut = new LinkedHashSet<>();

  /**
   * Sessions with a response or message that waits for the session row to be written.
   */
  final Set<Session> due = new LinkedHashSet<>();

  /**
   * Sessions whose rows may be stale. These rows are written before the reader offsets.
   */
  final List<Session> changed = new ArrayList<>();

  /**
   * Sessions that were sent messages since the last {@link #flush}.
   */
  final Set<Session> unflushed = new LinkedHashSet<>();

  private long waitingBytes;

  /**
   * Returns whether more messages may wait for row writes. If not, the session is woken when memory is available again.
   */
  boolean hasRoomFor(Session session) {
    if (waitingBytes >= MOST_WAITING_BYTES) {
      crowdedOut.add(session);
      return false;
    }
    return true;
  }

  /**
   * Stops tracking a session whose connection has closed.
   */
  void forget(Session session) {
    crowdedOut.remove(session);
  }

  /**
   * Adjusts the number of bytes that wait for row writes; the argument may be negative.
   */
  void countWaiting(int bytes) {
    waitingBytes += bytes;
    if (waitingBytes < MOST_WAITING_BYTES && !crowdedOut.isEmpty()) {
      woken.addAll(crowdedOut);
      crowdedOut.clear();
    }
  }

  /**
   * Flushes the connections that were sent messages. A socket write is the largest cost of a delivery, so messages are batched into one write.
   */
  void flush() {
    unflushed.forEach(session -> session.link.flush());
    unflushed.clear();
  }

  static List<Session> take(Collection<Session> sessions) {
    List<Session> taken = sessions.stream().filter(Session::isAttached).toList();
    sessions.clear();
    return taken;
  }
}
