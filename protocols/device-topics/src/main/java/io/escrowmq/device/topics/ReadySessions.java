package io.escrowmq.device.topics;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the sessions that have pending work. A session appears at most once in each collection.
 */
final class ReadySessions {

  /**
   * The maximum total size, across all sessions, of the messages that cannot be sent until session
   * state is durable. A separate limit is needed because these messages are already decompressed,
   * but do not yet count against any connection's memory limit.
   */
  private static final int MAX_WAITING_BYTES = 16 << 20;

  /** Sessions that may have room for more messages. */
  final Set<ConnectedSession> woken = new LinkedHashSet<>();

  /**
   * Sessions that wait for something that sends no notification, such as a quota or an unreadable
   * topic. They are woken at the event loop's next periodic tick.
   */
  final Set<ConnectedSession> polling = new LinkedHashSet<>();

  /**
   * Sessions that wait until the total size of the messages waiting for row writes is below the
   * limit.
   */
  private final Set<ConnectedSession> waitingForMemory = new LinkedHashSet<>();

  /**
   * Sessions that must be sent older messages from the queues before their retained messages. These
   * sessions are woken after the next read of the queues.
   */
  final Set<ConnectedSession> awaitingReaders = new LinkedHashSet<>();

  /** Sessions with a response or message that waits for the session row to be written. */
  final Set<ConnectedSession> due = new LinkedHashSet<>();

  /**
   * Sessions whose stored state may be out of date. A checkpoint writes these sessions before it
   * writes the offsets of the topics' head readers.
   */
  final List<ConnectedSession> changed = new ArrayList<>();

  /** Sessions that were sent messages since the last {@link #flush}. */
  final Set<ConnectedSession> unflushed = new LinkedHashSet<>();

  /** The topics of each session that have exceeded a quota since the last tick. */
  private final Map<ConnectedSession, Set<String>> throttled = new HashMap<>();

  private long waitingBytes;

  void throttle(ConnectedSession session, String topic) {
    throttled.computeIfAbsent(session, _ -> new HashSet<>()).add(topic);
    polling.add(session);
  }

  boolean isThrottled(ConnectedSession session, String topic) {
    return !throttled.isEmpty() && throttled.getOrDefault(session, Set.of()).contains(topic);
  }

  /** Wakes the {@code polling} sessions, and lets throttled sessions check their quotas again. */
  void onTick() {
    throttled.clear();
    woken.addAll(drainAttached(polling));
  }

  /**
   * Returns whether the messages that wait for session state to become durable are below their
   * memory limit. If not, the session is woken when memory is available again.
   */
  boolean hasRoomFor(ConnectedSession session) {
    if (waitingBytes >= MAX_WAITING_BYTES) {
      waitingForMemory.add(session);
      return false;
    }
    return true;
  }

  /** Stops tracking a session whose connection has closed. */
  void remove(ConnectedSession session) {
    waitingForMemory.remove(session);
    awaitingReaders.remove(session);
  }

  /**
   * Adds {@code bytes} to the total size of the messages that wait for session state to become
   * durable; the argument may be negative.
   */
  void countWaiting(int bytes) {
    waitingBytes += bytes;
    if (waitingBytes < MAX_WAITING_BYTES && !waitingForMemory.isEmpty()) {
      woken.addAll(waitingForMemory);
      waitingForMemory.clear();
    }
  }

  /**
   * Flushes the connections that were sent messages. A socket write is the largest cost of a
   * delivery, so messages are batched into one write.
   */
  void flush() {
    unflushed.forEach(session -> session.deviceConnection.flush());
    unflushed.clear();
  }

  static List<ConnectedSession> drainAttached(Collection<ConnectedSession> sessions) {
    if (sessions.isEmpty()) {
      return List.of();
    }
    List<ConnectedSession> taken = new ArrayList<>(sessions);
    taken.removeIf(session -> !session.isAttached());
    sessions.clear();
    return taken;
  }
}
