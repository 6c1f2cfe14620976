package io.escrowmq.device.topics;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Sessions for which something is to be done; each is in each list once at most. */
final class Agenda {

  /** Of all sessions: messages that wait for rows are unpacked, and no link counts them yet. */
  private static final int MOST_WAITING_BYTES = 16 << 20;

  /** They may have room for more. */
  final Set<Session> woken = new LinkedHashSet<>();

  /** They wait for something of which nobody tells, and are woken at the next tick. */
  final Set<Session> polling = new LinkedHashSet<>();

  /** They wait until less of all sessions' messages waits for rows. */
  private final Set<Session> crowdedOut = new LinkedHashSet<>();

  /** Somebody waits for their rows. */
  final Set<Session> due = new LinkedHashSet<>();

  /** Their rows may be out of date, and are written before the readers' offsets are. */
  final List<Session> changed = new ArrayList<>();

  /** They were sent messages since the last {@link #flush}. */
  final Set<Session> unflushed = new LinkedHashSet<>();

  private long waitingBytes;

  /** Whether more may wait for rows; if not, the session is woken when it may. */
  boolean hasRoomFor(Session session) {
    if (waitingBytes >= MOST_WAITING_BYTES) {
      crowdedOut.add(session);
      return false;
    }
    return true;
  }

  /** Its connection is gone. */
  void forget(Session session) {
    crowdedOut.remove(session);
  }

  /** So many more bytes wait for rows; or fewer. */
  void countWaiting(int bytes) {
    waitingBytes += bytes;
    if (waitingBytes < MOST_WAITING_BYTES && !crowdedOut.isEmpty()) {
      woken.addAll(crowdedOut);
      crowdedOut.clear();
    }
  }

  /** A write costs more than all else that a message needs, so messages share one. */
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
