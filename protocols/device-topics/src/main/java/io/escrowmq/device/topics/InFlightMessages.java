package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionRow;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The messages that were sent to a session and are not fully acknowledged, oldest first. */
final class InFlightMessages {

  private static final int MAX_PACKET_ID = 0xFFFF;

  private final Map<Integer, InFlightMessage> byId = new LinkedHashMap<>();

  /**
   * Messages that could not be resent because their topics were unreadable. Delivery continues for
   * all other topics.
   */
  private final Set<InFlightMessage> blocked = new HashSet<>(0);

  private int unsent;
  private int lastId;
  private long finishedCount;
  private volatile boolean awaited = true;

  /** One unacknowledged message. */
  static final class InFlightMessage {
    final int id;
    final int qos;

    /**
     * The state persisted in the session row; null for a message of a shared subscription, which
     * its consumer group tracks.
     */
    SessionRow.@Nullable StoredDelivery stored;

    /** Runs when the delivery is complete, to acknowledge the message to its consumer group. */
    final Runnable finished;

    /** Whether the message has been sent on the current connection. */
    private boolean sent;

    InFlightMessage(
        int id, int qos, SessionRow.@Nullable StoredDelivery stored, Runnable finished) {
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
            new SessionRow.StoredDelivery(
                id, qos, stored.retain(), true, List.of(), stored.source());
      }
    }
  }

  /**
   * Starts with the unacknowledged messages of the previous connection.
   *
   * @param idSeed the seed for new packet ids, so that a late acknowledgement of an id lost in a
   *     crash is unlikely to match a new message
   */
  InFlightMessages(List<SessionRow.StoredDelivery> recovered, long idSeed) {
    recovered.forEach(
        it -> byId.put(it.packetId(), new InFlightMessage(it.packetId(), it.qos(), it, () -> {})));
    this.unsent = byId.size();
    this.lastId = Math.floorMod(idSeed, MAX_PACKET_ID);
  }

  /**
   * Returns whether the event loop must be woken for each acknowledgement of the client. That is
   * the case while the in-flight window is full, or the session has a shared subscription.
   * Thread-safe.
   */
  boolean isAwaited() {
    return awaited;
  }

  void setAwaited(boolean value) {
    if (awaited != value) {
      awaited = value;
    }
  }

  int nextId() {
    do {
      lastId = lastId % MAX_PACKET_ID + 1;
    } while (byId.containsKey(lastId));
    return lastId;
  }

  void add(InFlightMessage inFlightMessage) {
    inFlightMessage.sent = true;
    byId.put(inFlightMessage.id, inFlightMessage);
  }

  @Nullable InFlightMessage find(int id) {
    return byId.get(id);
  }

  void sent(InFlightMessage inFlightMessage) {
    if (!inFlightMessage.sent) {
      inFlightMessage.sent = true;
      unsent--;
      blocked.remove(inFlightMessage);
    }
  }

  void finish(InFlightMessage inFlightMessage) {
    sent(inFlightMessage);
    byId.remove(inFlightMessage.id);
    finishedCount++;
    inFlightMessage.finished.run();
  }

  /** Returns the number of deliveries that were completed on the current connection. */
  long finishedCount() {
    return finishedCount;
  }

  int size() {
    return byId.size();
  }

  /**
   * Returns the number of unacknowledged messages that have been sent on the current connection.
   */
  int sentCount() {
    return byId.size() - unsent;
  }

  /** Returns whether a message must be resent before any new message. */
  boolean isResending() {
    return unsent > blocked.size();
  }

  /** Marks a message that currently cannot be resent, because its topic is unreadable. */
  void block(InFlightMessage inFlightMessage) {
    blocked.add(inFlightMessage);
  }

  /** Returns whether new messages of a topic must wait for a message that cannot be resent yet. */
  boolean isBlocked(String topic) {
    return !blocked.isEmpty()
        && blocked.stream()
            .anyMatch(it -> it.stored != null && it.stored.source().topic().equals(topic));
  }

  List<InFlightMessage> toResend() {
    return unsent == 0 ? List.of() : byId.values().stream().filter(it -> !it.sent).toList();
  }

  List<SessionRow.StoredDelivery> stored() {
    return byId.values().stream().flatMap(it -> Stream.ofNullable(it.stored)).toList();
  }
}
