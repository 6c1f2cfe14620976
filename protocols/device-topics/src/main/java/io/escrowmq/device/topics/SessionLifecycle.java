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
  private final DeviceSubscriptions deviceSubscriptions;
  private final int maxPerUser;

  SessionLifecycle(
      SessionContext sessionContext,
      QueueFeedRegistry queueFeedRegistry,
      DeviceSubscriptions deviceSubscriptions,
      int maxPerUser) {
    this.sessionContext = sessionContext;
    this.queueFeedRegistry = queueFeedRegistry;
    this.deviceSubscriptions = deviceSubscriptions;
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
      sessionContext.eventCounters().count(SessionContext.Event.SESSIONS_TAKEN_OVER);
      sessionContext.deviceProblemTracker().recordTakeover(key);
      old.connectedSession()
          .disconnect(
              DeviceConnection.DisconnectReason.TAKEN_OVER,
              "another connection has taken over this client id");
      detach(old.connectedSession(), old.connectedSession().identity.expirySeconds(), true);
    }
    Optional<SessionRow> earlier = findResumable(request);
    SessionRow row = earlier.orElseGet(() -> SessionRow.empty(sessionContext.random().number()));
    ConnectedSession connectedSession =
        sessionOf(request, deviceConnection, row, earlier.isPresent());
    deviceSubscriptions.resume(connectedSession, row);
    if (earlier.isEmpty()) {
      remove(key);
    }
    willPublisher.onReconnect(key, earlier.isPresent());
    request.will().ifPresent(will -> willPublisher.add(request, will));
    SessionHandle sessionHandle = handle.apply(connectedSession, earlier.isPresent());
    sessionRegistry.put(key, new SessionRegistry.Connected(connectedSession, sessionHandle));
    Runnable complete = () -> future.complete(sessionHandle);
    if (connectedSession.identity.stored()) {
      connectedSession.emitWhenDurable(ConnectedSession.MIN_PACKET_BYTES, complete);
    } else if (writes) {
      // Also waits for the will of the previous connection, so that this connection's messages are
      // stored after the will.
      connectedSession.emitAfterPendingWrites(ConnectedSession.MIN_PACKET_BYTES, complete);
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
  void detach(ConnectedSession connectedSession, long expirySeconds, boolean publishWill) {
    SessionKey key = connectedSession.identity.key();
    if (!connectedSession.isAttached()
        || !(sessionRegistry.find(key) instanceof SessionRegistry.Connected entry)) {
      return;
    }
    entry.sessionHandle().fence();
    boolean stays =
        connectedSession.identity.stored()
            && expirySeconds > 0
            && write(connectedSession, expirySeconds, sessionContext.storeMs());
    connectedSession.detached();
    deviceSubscriptions.endAll(connectedSession);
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
  private boolean write(ConnectedSession connectedSession, long expirySeconds, long awaySinceMs) {
    Bytes value = deviceSubscriptions.rowOf(connectedSession, expirySeconds, awaySinceMs).value();
    if (value.size() > Tables.MAX_VALUE_BYTES) {
      LOG.error(
          "Ending the session of client {}: it subscribes to more queues than fit in a row."
              + " Use narrower filters",
          connectedSession.identity.key());
      return false;
    }
    sessionContext
        .sessionWriter()
        .put(DeviceTable.SESSIONS, connectedSession.identity.key().bytes(), value);
    connectedSession.storedCaughtUp = connectedSession.isCaughtUp();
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
      connected.connectedSession().disconnect(reason, text);
      detach(connected.connectedSession(), 0, true);
    }
    willPublisher.sendNow(key);
    remove(key);
    return entry != null;
  }

  /** Removes expired sessions and publishes the wills that are due. */
  void expire() {
    for (SessionKey key : sessionRegistry.expired(sessionContext.steadyMs())) {
      sessionContext.eventCounters().count(SessionContext.Event.SESSIONS_EXPIRED);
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
    for (ConnectedSession connectedSession :
        ReadySessions.drainAttached(sessionContext.readySessions().changed)) {
      connectedSession.changed = false;
      if (!connectedSession.storedCaughtUp || !connectedSession.isCaughtUp()) {
        writeConnected(connectedSession);
      }
    }
    if (sessionRegistry.stored() > 0) {
      queueFeedRegistry
          .all()
          .filter(queueFeed -> queueFeed.head > 0 && queueFeed.head != queueFeed.storedHead)
          .forEach(queueFeed -> {
            ReaderRow row = new ReaderRow(queueFeed.queue, queueFeed.head);
            sessionContext.sessionWriter().put(DeviceTable.READERS, row.key(), row.value());
            queueFeed.storedHead = queueFeed.head;
          });
    }
  }

  private void writeConnected(ConnectedSession connectedSession) {
    if (!write(connectedSession, connectedSession.identity.expirySeconds(), SessionRow.CONNECTED)) {
      boolean _ =
          end(
              connectedSession.identity.key(),
              DeviceConnection.DisconnectReason.BEYOND_A_LIMIT,
              "the session subscribes to more queues than can be stored; use narrower filters");
    }
  }
}
