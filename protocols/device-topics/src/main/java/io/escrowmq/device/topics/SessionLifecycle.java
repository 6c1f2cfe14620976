package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.rows.ReaderRow;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.rows.SessionWriter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Tables;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lifecycle of sessions: creation, attaching and detaching connections, persistence and
 * expiry.
 */
final class SessionLifecycle {

  private static final Logger LOG = LoggerFactory.getLogger(SessionLifecycle.class);

  final SessionRegistry sessionRegistry = new SessionRegistry();
  final WillPublisher willPublisher;

  private final SessionContext sessionContext;
  private final QueueFeedRegistry queueFeedRegistry;
  private final DeviceSubscriptions subscriptions;
  private final int maxPerUser;

  SessionLifecycle(
      SessionContext sessionContext,
      QueueFeedRegistry queueFeedRegistry,
      DeviceSubscriptions subscriptions,
      int maxPerUser) {
    this.sessionContext = sessionContext;
    this.queueFeedRegistry = queueFeedRegistry;
    this.subscriptions = subscriptions;
    this.maxPerUser = maxPerUser;
    this.willPublisher = new WillPublisher(sessionContext);
  }

  /**
   * Attaches a connection to its session. Blocks.
   *
   * @param handle creates the protocol's handle from the session and whether the session was
   *     resumed
   */
  void attach(
      ConnectRequest request,
      DeviceConnection deviceConnection,
      BiFunction<ConnectedSession, Boolean, SessionHandle> handle,
      CompletableFuture<SessionHandle> future) {
    SessionKey key = request.clientIdentity().key();
    boolean writes = admit(request, sessionRegistry.find(key));
    if (sessionRegistry.find(key) instanceof SessionRegistry.Connected old) {
      sessionContext.counters().count(SessionContext.Event.SESSIONS_TAKEN_OVER);
      sessionContext.deviceProblemTracker().recordTakeover(key);
      old.session()
          .disconnect(
              DeviceConnection.DisconnectReason.TAKEN_OVER,
              "another connection has taken over this client id");
      detach(old.session(), old.session().identity.expirySeconds(), true);
    }
    Optional<SessionRow> earlier = findResumable(request);
    SessionRow row = earlier.orElseGet(() -> SessionRow.empty(sessionContext.random().number()));
    ConnectedSession session = sessionOf(request, deviceConnection, row, earlier.isPresent());
    subscriptions.resume(session, row);
    if (earlier.isEmpty()) {
      remove(key);
    }
    willPublisher.onReconnect(key, earlier.isPresent());
    request.will().ifPresent(will -> willPublisher.add(request, will));
    SessionHandle sessionHandle = handle.apply(session, earlier.isPresent());
    sessionRegistry.put(key, new SessionRegistry.Connected(session, sessionHandle));
    Runnable complete = () -> future.complete(sessionHandle);
    if (session.identity.stored()) {
      session.emitWhenDurable(ConnectedSession.MIN_PACKET_BYTES, complete);
    } else if (writes) {
      // Also waits for the will of the previous connection, so that this connection's messages are
      // stored after the will.
      session.emitAfterPendingWrites(ConnectedSession.MIN_PACKET_BYTES, complete);
    } else {
      complete.run();
    }
  }

  /**
   * Rejects the connect if the session cannot be persisted, and returns whether the connect
   * requires a write.
   */
  private boolean admit(ConnectRequest request, SessionRegistry.@Nullable Entry known) {
    SessionKey key = request.clientIdentity().key();
    boolean hasRow = known != null && known.isStored();
    boolean wantsRow = request.expirySeconds() > 0;
    if (wantsRow && !hasRow && sessionRegistry.storedOf(key.user()) >= maxPerUser) {
      throw new BrokerException(
          ErrorCode.THROTTLED,
          maxPerUser + " persistent sessions exist for this user, which is the limit",
          "End some with ./mq device end, or raise escrowmq.mqtt.max-sessions-per-user.");
    }
    boolean writes = hasRow || wantsRow || request.will().isPresent() || willPublisher.has(key);
    sessionContext
        .sessionWriter()
        .failure()
        .filter(_ -> writes)
        .ifPresent(reason -> {
          throw BrokerFailures.notServing("sessions cannot be written: " + reason);
        });
    return writes;
  }

  private Optional<SessionRow> findResumable(ConnectRequest request) {
    SessionKey key = request.clientIdentity().key();
    boolean resumable =
        !request.cleanStart()
            && sessionRegistry.find(key) instanceof SessionRegistry.Disconnected disconnected
            && disconnected.expiresAtMs() > sessionContext.steadyMs();
    return resumable ? row(key) : Optional.empty();
  }

  /** Reads the row of a session. Blocks. */
  Optional<SessionRow> row(SessionKey key) {
    return sessionContext
        .sessionWriter()
        .get(DeviceTable.SESSIONS, key.bytes())
        .map(SessionRow::of);
  }

  private ConnectedSession sessionOf(
      ConnectRequest request, DeviceConnection deviceConnection, SessionRow row, boolean resumed) {
    SessionKey key = request.clientIdentity().key();
    ConnectedSession.Identity identity =
        new ConnectedSession.Identity(
            request.clientIdentity(),
            key,
            key.publisherId(),
            row.incarnation(),
            resumed || request.expirySeconds() > 0,
            request.expirySeconds(),
            request.receiveMaximum(),
            sessionContext.time().nowMs());
    return new ConnectedSession(
        identity,
        deviceConnection,
        new InFlightMessages(row.inFlight(), resumed ? sessionContext.random().number() : 0),
        sessionContext);
  }

  /**
   * Detaches a session whose connection has closed.
   *
   * @param publishWill whether the will is to be published
   */
  void detach(ConnectedSession session, long expirySeconds, boolean publishWill) {
    SessionKey key = session.identity.key();
    if (!session.isAttached()
        || !(sessionRegistry.find(key) instanceof SessionRegistry.Connected entry)) {
      return;
    }
    entry.sessionHandle().fence();
    boolean stays =
        session.identity.stored()
            && expirySeconds > 0
            && write(session, expirySeconds, sessionContext.storeMs());
    session.detached();
    subscriptions.endAll(session);
    if (publishWill) {
      willPublisher.onConnectionLost(key, stays ? expirySeconds : 0);
    } else {
      willPublisher.cancel(key);
    }
    if (stays) {
      sessionRegistry.put(
          key,
          new SessionRegistry.Disconnected(
              entry.incarnation(), sessionContext.steadyMs() + expirySeconds * 1000));
    } else {
      remove(key);
    }
  }

  /** Writes the session row. Returns false if the session is too large for a row. */
  private boolean write(ConnectedSession session, long expirySeconds, long awaySinceMs) {
    Bytes value = subscriptions.rowOf(session, expirySeconds, awaySinceMs).value();
    if (value.size() > Tables.MAX_VALUE_BYTES) {
      LOG.error(
          "Ending the session of client {}: it subscribes to more queues than fit in a row."
              + " Use narrower filters",
          session.identity.key());
      return false;
    }
    sessionContext.sessionWriter().put(DeviceTable.SESSIONS, session.identity.key().bytes(), value);
    session.storedCaughtUp = session.isCaughtUp();
    return true;
  }

  /** Removes a disconnected session, if it exists. */
  private void remove(SessionKey key) {
    SessionRegistry.Entry entry = sessionRegistry.find(key);
    sessionRegistry.remove(key);
    if (entry != null && entry.isStored()) {
      SessionWriter sessionWriter = sessionContext.sessionWriter();
      sessionWriter.delete(DeviceTable.SESSIONS, key.bytes());
      // Once the deletion is durable, all writes of the session's connection are visible. Rows that
      // a crash leaves behind are deleted at the next startup.
      Bytes received = Bytes.wrap(key.childKey(entry.incarnation()).toArray());
      sessionWriter.whenDurable(() ->
          sessionWriter.scan(
              DeviceTable.RECEIVED,
              received,
              row -> sessionWriter.delete(DeviceTable.RECEIVED, row.key())));
    }
  }

  /** Ends a session, connected or not. Returns false if the session does not exist. */
  boolean end(SessionKey key, DeviceConnection.DisconnectReason reason, String text) {
    SessionRegistry.Entry entry = sessionRegistry.find(key);
    if (entry instanceof SessionRegistry.Connected connected) {
      connected.session().disconnect(reason, text);
      detach(connected.session(), 0, true);
    }
    willPublisher.sendNow(key);
    remove(key);
    return entry != null;
  }

  /** Removes expired sessions and publishes the wills that are due. */
  void expire() {
    for (SessionKey key : sessionRegistry.expired(sessionContext.steadyMs())) {
      sessionContext.counters().count(SessionContext.Event.SESSIONS_EXPIRED);
      remove(key);
    }
    willPublisher.sendDue();
  }

  /** Queues the writes of the session rows that a response or message is waiting for. */
  void writeDue() {
    ReadySessions.drainAttached(sessionContext.readySessions().due).forEach(this::writeConnected);
  }

  /**
   * Queues the writes of the reader offsets, after the rows of the sessions that are not caught up.
   * A session that is idle or keeps up needs no write.
   */
  void checkpoint() {
    for (ConnectedSession session :
        ReadySessions.drainAttached(sessionContext.readySessions().changed)) {
      session.changed = false;
      if (!session.storedCaughtUp || !session.isCaughtUp()) {
        writeConnected(session);
      }
    }
    if (sessionRegistry.stored() > 0) {
      queueFeedRegistry
          .all()
          .filter(feed -> feed.head > 0 && feed.head != feed.storedHead)
          .forEach(feed -> {
            ReaderRow row = new ReaderRow(feed.queue, feed.head);
            sessionContext.sessionWriter().put(DeviceTable.READERS, row.key(), row.value());
            feed.storedHead = feed.head;
          });
    }
  }

  private void writeConnected(ConnectedSession session) {
    if (!write(session, session.identity.expirySeconds(), SessionRow.CONNECTED)) {
      boolean _ =
          end(
              session.identity.key(),
              DeviceConnection.DisconnectReason.BEYOND_A_LIMIT,
              "the session subscribes to more queues than can be stored; use narrower filters");
    }
  }
}
