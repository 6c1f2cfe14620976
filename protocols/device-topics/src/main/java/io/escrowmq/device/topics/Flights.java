package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionRow;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The messages that were sent to a session and are not fully acknowledged, oldest first.
 */
final class Flights {

  private static final int MOST_ID = 0xFFFF;

  private final Map<Integer, Flight> byId = new LinkedHashMap<>();

  /**
   * Messages that could not be resent because their topics were unreadable. Delivery continues for all other topics.
   */
  private final Set<Flight> held = new HashSet<>(0);

  private int unsent;
  private int lastId;

  /**
   * One unacknowledged message.
   */
  static final class Flight {
    final int id;
    final int qos;

    /**
     * The state persisted in the session row; null for a message of a shared subscription, which its consumer group tracks.
     */
    SessionRow.@Nullable Unfinished stored;

    /**
     * Runs when the delivery is complete, to acknowledge the message to its consumer group.
     */
    final Runnable finished;

    /**
     * Whether the message has been sent on the current connection.
     */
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
   * Starts with the unacknowledged messages of the previous connection.
   * @param any the seed for new packet ids, so that a late acknowledgement of an id lost in a crash is unlikely to match a new message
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

  /**
   * Returns the number of messages that have been sent on the current connection.
   */
  int underWay() {
    return byId.size() - unsent;
  }

  /**
   * Returns whether a message must be resent before any new message.
   */
  boolean isResending() {
    return unsent > held.size();
  }

  /**
   * Marks a message that currently cannot be resent.
   */
  void hold(Flight flight) {
    held.add(flight);
  }

  /**
   * Returns whether new messages of a topic must wait for a message that cannot be resent yet.
   */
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
