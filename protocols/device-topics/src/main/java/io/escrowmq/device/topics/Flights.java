package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionRow;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The messages that a session was sent and has not finished, oldest first. */
final class Flights {

  private static final int MOST_ID = 0xFFFF;

  private final Map<Integer, Flight> byId = new LinkedHashMap<>();

  /** Those of the unsent ones whose topics could not be read; all other topics go on. */
  private final Set<Flight> held = new HashSet<>(0);

  private int unsent;
  private int lastId;

  /** One of them. */
  static final class Flight {
    final int id;
    final int qos;

    /** What its row says; null for one of a shared subscription, which its group keeps. */
    SessionRow.@Nullable Unfinished stored;

    /** Tells its group. */
    final Runnable finished;

    /** Whether this connection has had it. */
    private boolean sent;

    Flight(int id, int qos, SessionRow.@Nullable Unfinished stored, Runnable finished) {
      this.id = id;
      this.qos = qos;
      this.stored = stored;
      this.finished = finished;
    }

    boolean isReleased() {
      return stored != null && stored.released();
    }

    void release() {
      if (stored != null) {
        stored =
            new SessionRow.Unfinished(id, qos, stored.retain(), true, List.of(), stored.source());
      }
    }
  }

  /**
   * Those of the connection before.
   *
   * @param any where ids go on: a late word about an id that a crash forgot hardly hits a new one
   */
  Flights(List<SessionRow.Unfinished> earlier, long any) {
    earlier.forEach(
        it -> byId.put(it.packetId(), new Flight(it.packetId(), it.qos(), it, () -> {})));
    this.unsent = byId.size();
    this.lastId = Math.floorMod(any, MOST_ID);
  }

  int nextId() {
    do {
      lastId = lastId % MOST_ID + 1;
    } while (byId.containsKey(lastId));
    return lastId;
  }

  void add(Flight flight) {
    flight.sent = true;
    byId.put(flight.id, flight);
  }

  @Nullable Flight find(int id) {
    return byId.get(id);
  }

  void sent(Flight flight) {
    if (!flight.sent) {
      flight.sent = true;
      unsent--;
      held.remove(flight);
    }
  }

  void finish(Flight flight) {
    sent(flight);
    byId.remove(flight.id);
    flight.finished.run();
  }

  int size() {
    return byId.size();
  }

  /** How many this connection has had. */
  int underWay() {
    return byId.size() - unsent;
  }

  /** Whether one has to be sent again before any new message. */
  boolean isResending() {
    return unsent > held.size();
  }

  /** It cannot be sent again for now. */
  void hold(Flight flight) {
    held.add(flight);
  }

  /** Whether new messages of a topic have to wait for one that is held. */
  boolean holds(String topic) {
    return !held.isEmpty()
        && held.stream()
            .anyMatch(it -> it.stored != null && it.stored.source().topic().equals(topic));
  }

  List<Flight> toResend() {
    return unsent == 0 ? List.of() : byId.values().stream().filter(it -> !it.sent).toList();
  }

  List<SessionRow.Unfinished> stored() {
    return byId.values().stream().flatMap(it -> Stream.ofNullable(it.stored)).toList();
  }
}
