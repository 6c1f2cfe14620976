package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.device.topics.rows.SessionKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A session while it has one connection. For the hub's thread. */
final class Session {

  /** Of what waits for rows to be written. */
  private static final int MOST_WAITING_BYTES = 256 * 1024;

  /** What anything that waits weighs at least. */
  static final int WORD_BYTES = 64;

  final Identity identity;
  final Link link;
  final Flights flights;
  final Map<String, Subscribed> filters = new LinkedHashMap<>();

  /** Where it is behind; the queue that has waited longest is first. */
  final Map<Feed, Lag> lags = new LinkedHashMap<>();

  /** Shared subscriptions, also ended ones whose messages are not finished. */
  final List<SharedFeed> shares = new ArrayList<>();

  /** Whether its row says no more than the readers' offsets do. */
  boolean storedLevel;

  boolean changed;
  private final World world;
  private State state = State.PAUSED;
  private long waitingBytes;

  private enum State {
    /** Its client is to get an answer before any message. */
    PAUSED,
    ATTACHED,
    DISMISSED,
    DETACHED
  }

  /**
   * What does not change while it is connected.
   *
   * @param mark see {@link SessionKey#mark}
   * @param stored whether it has a row
   * @param sinceMs when it connected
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

  /** Closes its connection, which then leaves as any other. */
  void dismiss(Link.Ending why, String text) {
    if (state == State.ATTACHED || state == State.PAUSED) {
      state = State.DISMISSED;
      link.end(why, text);
    }
  }

  /** Whether it can be sent a new message. */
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

  /** Whether the readers' offsets say all about where it is. */
  boolean isLevel() {
    return lags.isEmpty()
        && flights.size() == 0
        && filters.values().stream().allMatch(it -> it.retainedAfter == null);
  }

  void wake() {
    world.agenda().woken.add(this);
  }

  /** Its row is out of date. */
  void change() {
    if (identity.stored() && !changed) {
      changed = true;
      world.agenda().changed.add(this);
    }
  }

  /** Hands a message to the link; for a word of {@link #say} and the like. */
  void send(Outgoing message) {
    link.send(message);
    world.agenda().unflushed.add(this);
  }

  /** Tells the client something, after all that it was told before. */
  void say(int bytes, Runnable word) {
    if (waitingBytes == 0) {
      word.run();
    } else {
      sayAfterRows(bytes, word);
    }
  }

  /** The same once a crash would leave the session as it is now. */
  void sayDurably(int bytes, Runnable word) {
    if (identity.stored()) {
      world.agenda().due.add(this);
      sayAfterRows(bytes, word);
    } else {
      say(bytes, word);
    }
  }

  /** The same once all rows that have changed are written. */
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
