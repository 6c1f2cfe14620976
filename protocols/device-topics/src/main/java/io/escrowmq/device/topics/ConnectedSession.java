package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SubscribedTopics;
import io.escrowmq.spi.storage.Registration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The state of a session during one connection. Confined to the session event loop. */
final class ConnectedSession {

  /**
   * Delivery pauses while this many bytes of the session's packets wait for session state to become
   * durable.
   */
  private static final int MAX_WAITING_BYTES = 256 * 1024;

  /** The minimum size with which a packet counts against {@link #MAX_WAITING_BYTES}. */
  static final int MIN_PACKET_BYTES = 64;

  final Identity identity;
  final DeviceConnection deviceConnection;
  final InFlightMessages inFlightMessages;
  final SessionFilters filters = new SessionFilters();

  /** The topics in which the session lags; the topic that has waited longest is first. */
  final Map<String, CatchUpCursor> catchUpCursors = new LinkedHashMap<>();

  /** The shared subscriptions, including ended ones that still have unacknowledged messages. */
  final List<SharedSubscription> sharedSubscriptions = new ArrayList<>();

  final SessionChanges changes = new SessionChanges();

  boolean changed;
  private final SessionContext sessionContext;
  private State state = State.PAUSED;
  private long waitingBytes;

  /** Why the server closed the connection; null if the server did not. */
  DeviceConnection.@Nullable DisconnectReason disconnectReason;

  private enum State {
    /**
     * Delivery is paused until the client has been sent the response to its connect or subscribe
     * request.
     */
    PAUSED,
    ATTACHED,
    DISCONNECTING,
    DETACHED
  }

  /**
   * The attributes that are constant during a connection.
   *
   * @param publisherId see {@link SessionKey#publisherId}
   * @param stored whether the session is persistent, that is, stored in a table row
   * @param sinceMs the time of the connect
   * @param quotaSlot counts the connection against the user's quota
   */
  record Identity(
      ClientIdentity clientIdentity,
      SessionKey key,
      long publisherId,
      long incarnation,
      boolean stored,
      long expirySeconds,
      int receiveMaximum,
      long sinceMs,
      Registration quotaSlot) {}

  ConnectedSession(
      Identity identity,
      DeviceConnection deviceConnection,
      InFlightMessages inFlightMessages,
      SessionContext sessionContext) {
    this.identity = identity;
    this.deviceConnection = deviceConnection;
    this.inFlightMessages = inFlightMessages;
    this.sessionContext = sessionContext;
  }

  SubscribedTopics subscribedTopics() {
    return filters.topics();
  }

  boolean isAttached() {
    return state != State.DETACHED;
  }

  void pause() {
    state = state == State.ATTACHED ? State.PAUSED : state;
  }

  void resumeDelivery() {
    state = state == State.PAUSED ? State.ATTACHED : state;
    wake();
  }

  void detached() {
    state = State.DETACHED;
    identity.quotaSlot().close();
    sessionContext.readySessions().remove(this);
  }

  /**
   * Closes the connection. The session stays attached until the protocol reports the close through
   * {@link SessionHandle#detach}.
   */
  void disconnect(DeviceConnection.DisconnectReason reason, String text) {
    if (state == State.ATTACHED || state == State.PAUSED) {
      state = State.DISCONNECTING;
      disconnectReason = reason;
      deviceConnection.disconnect(reason, text);
    }
  }

  /**
   * Returns whether flow control allows a new message to be sent to the client. False while
   * unacknowledged messages of the previous connection remain to be resent.
   */
  boolean hasRoom() {
    return !inFlightMessages.isResending() && hasRoomToResend();
  }

  /**
   * Like {@link #hasRoom}, but also false while a quota throttles the session's deliveries from the
   * topic.
   */
  boolean hasRoomFor(String topic) {
    return hasRoom() && !sessionContext.readySessions().isThrottled(this, topic);
  }

  /**
   * Returns whether the quotas allow a message of the topic to be delivered. If not, the session is
   * woken at the event loop's next periodic tick.
   */
  boolean isWithinQuota(String topic) {
    boolean allowed = sessionContext.quotas().mayDeliver(identity.key().user(), topic);
    if (!allowed) {
      sessionContext.readySessions().throttle(this, topic);
    }
    return allowed;
  }

  boolean hasRoomToResend() {
    boolean full = inFlightMessages.sentCount() >= identity.receiveMaximum();
    inFlightMessages.setAwaited(full || !sharedSubscriptions.isEmpty());
    return state == State.ATTACHED
        && !full
        && waitingBytes < MAX_WAITING_BYTES
        && sessionContext.readySessions().hasRoomFor(this)
        && deviceConnection.hasRoom();
  }

  /**
   * Returns whether the session has no lag, no in-flight messages and no retained messages left to
   * send. The position of such a session equals that of the topics' head readers, so the session
   * needs no offsets of its own in the store.
   */
  boolean isCaughtUp() {
    return catchUpCursors.isEmpty()
        && inFlightMessages.size() == 0
        && filters.sendingRetained.isEmpty();
  }

  void wake() {
    sessionContext.readySessions().woken.add(this);
  }

  /** Records that the stored session is out of date, so that the next checkpoint considers it. */
  void markChanged() {
    if (identity.stored() && !changed) {
      changed = true;
      sessionContext.readySessions().changed.add(this);
    }
  }

  /**
   * Passes a message to the connection. Call from an action given to {@link #emit} or its variants.
   */
  void send(OutboundPublish message) {
    deviceConnection.send(message);
    sessionContext.readySessions().unflushed.add(this);
  }

  /** Runs an action that writes to the client, after all earlier such actions. */
  void emit(int bytes, Runnable action) {
    if (waitingBytes == 0) {
      action.run();
    } else {
      emitAfterPendingWrites(bytes, action);
    }
  }

  /** Like {@link #emit}, but waits until the current state of the session is durable. */
  void emitWhenDurable(int bytes, Runnable action) {
    if (identity.stored()) {
      sessionContext.readySessions().due.add(this);
      emitAfterPendingWrites(bytes, action);
    } else {
      emit(bytes, action);
    }
  }

  /** Like {@link #emit}, but waits until the pending changes of all sessions are durable. */
  void emitAfterPendingWrites(int bytes, Runnable action) {
    waitingBytes += bytes;
    sessionContext.readySessions().countWaiting(bytes);
    sessionContext
        .sessionWriter()
        .whenDurable(() -> {
          waitingBytes -= bytes;
          sessionContext.readySessions().countWaiting(-bytes);
          action.run();
          wake();
        });
  }
}
