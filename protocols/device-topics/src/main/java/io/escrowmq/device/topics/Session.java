package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.device.topics.rows.SessionKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The state of a session during one connection. Confined to the session event loop.
 */
final class Session {

  /**
   * The maximum size of this session's output that waits for row writes.
   */
  private static final int MOST_WAITING_BYTES = 256 * 1024;

  /**
   * The minimum size that is accounted for each waiting packet.
   */
  static final int WORD_BYTES = 64;

  final Identity identity;
  final Link link;
  final Flights flights;
  final Map<String, Subscribed> filters = new LinkedHashMap<>();

  /**
   * The queues in which the session lags; the queue that has waited longest is first.
   */
  final Map<Feed, Lag> lags = new LinkedHashMap<>();

  /**
   * The shared subscriptions, including ended ones that still have unacknowledged messages.
   */
  final List<SharedFeed> shares = new ArrayList<>();

  /**
   * Whether the session was caught up when its row was last written, so that the reader offsets describe its position.
   */
  boolean storedLevel;

  boolean changed;
  private final World world;
  private State state = State.PAUSED;
  private long waitingBytes;

  private enum State {
    /**
     * The client must be sent a response before any message.
     */
    PAUSED,
    ATTACHED,
    DISMISSED,
    DETACHED
  }

  /**
   * The attributes that are constant during a connection.
   * @param mark see {@link SessionKey#mark}
   * @param stored whether the session has a row
   * @param sinceMs the time of the connect
   */
  record Identity(
      Peer peer,
      SessionKey key,
      long mark,
      long incarnation,
      boolean stored,
      long expirySeconds,
      int window,
      long sinceMs) {}

  Session(Identity identity, Link link, Flights flights, World world) {
    this.identity = identity;
    this.link = link;
    this.flights = flights;
    this.world = world;
  }

  Reach reach() {
    return Reach.of(filters.values().stream().map(it -> it.filter));
  }

  boolean isAttached() {
    return state != State.DETACHED;
  }

  void pause() {
    state = state == State.ATTACHED ? State.PAUSED : state;
  }

  void proceed() {
    state = state == State.PAUSED ? State.ATTACHED : state;
    wake();
  }

  void detached() {
    state = State.DETACHED;
    world.agenda().forget(this);
  }

  /**
   * Closes the connection, which then detaches from the session in the usual way.
   */
  void dismiss(Link.Ending why, String text) {
    if (state == State.ATTACHED || state == State.PAUSED) {
      state = State.DISMISSED;
      link.end(why, text);
    }
  }

  /**
   * Returns whether the session can be sent a new message.
   */
  boolean hasRoom() {
    return !flights.isResending() && hasRoomToResend();
  }

  boolean hasRoomToResend() {
    return state == State.ATTACHED
        && flights.underWay() < identity.window()
        && waitingBytes < MOST_WAITING_BYTES
        && world.agenda().hasRoomFor(this)
        && link.hasRoom();
  }

  /**
   * Returns whether the reader offsets fully describe the position of the session.
   */
  boolean isLevel() {
    return lags.isEmpty()
        && flights.size() == 0
        && filters.values().stream().allMatch(it -> it.retainedAfter == null);
  }

  void wake() {
    world.agenda().woken.add(this);
  }

  /**
   * Marks the session row as stale.
   */
  void change() {
    if (identity.stored() && !changed) {
      changed = true;
      world.agenda().changed.add(this);
    }
  }

  /**
   * Passes a message to the connection. Call from an action given to {@link #say} or its variants.
   */
  void send(Outgoing message) {
    link.send(message);
    world.agenda().unflushed.add(this);
  }

  /**
   * Runs an action that writes to the client, after all earlier such actions.
   */
  void say(int bytes, Runnable word) {
    if (waitingBytes == 0) {
      word.run();
    } else {
      sayAfterRows(bytes, word);
    }
  }

  /**
   * Like {@link #say}, but waits until the current state of the session is durable.
   */
  void sayDurably(int bytes, Runnable word) {
    if (identity.stored()) {
      world.agenda().due.add(this);
      sayAfterRows(bytes, word);
    } else {
      say(bytes, word);
    }
  }

  /**
   * Like {@link #say}, but waits until all changed rows are written.
   */
  void sayAfterRows(int bytes, Runnable word) {
    waitingBytes += bytes;
    world.agenda().countWaiting(bytes);
    world
        .journal()
        .then(() -> {
          waitingBytes -= bytes;
          world.agenda().countWaiting(-bytes);
          word.run();
          wake();
        });
  }
}
