package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.rows.ReaderRow;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.rows.SessionStore;
import io.escrowmq.device.topics.rows.SessionWriter;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.storage.Bytes;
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
  final SessionRowBuilder rowBuilder;

  private final SessionContext sessionContext;
  private final TopicFeedRegistry topicFeedRegistry;
  private final DeviceSubscriptions subscriptions;
  private final int maxPerUser;
  private final ClientEventPublisher events;

  SessionLifecycle(
      SessionContext sessionContext,
      TopicFeedRegistry topicFeedRegistry,
      DeviceSubscriptions subscriptions) {
    this.sessionContext = sessionContext;
    this.topicFeedRegistry = topicFeedRegistry;
    this.subscriptions = subscriptions;
    this.maxPerUser = sessionContext.settings().maxStoredPerUser();
    this.rowBuilder = new SessionRowBuilder(topicFeedRegistry);
    this.events = new ClientEventPublisher(sessionContext);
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
      sessionContext.counters().count(SessionContext.Event.SESSIONS_TAKEN_OVER_TOTAL);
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
    try {
      subscriptions.resume(session, row);
    } catch (RuntimeException e) {
      session.identity.quotaSlot().close();
      throw e;
    }
    if (earlier.isEmpty()) {
      remove(key);
    }
    willPublisher.onReconnect(key, earlier.isPresent());
    request.will().ifPresent(will -> willPublisher.add(request, will));
    SessionHandle sessionHandle = handle.apply(session, earlier.isPresent());
    sessionRegistry.put(key, new SessionRegistry.Connected(session, sessionHandle));
    events.connected(session, earlier.isPresent());
    Runnable complete = () -> future.complete(sessionHandle);
    if (session.identity.stored()) {
      session.emitWhenDurable(ConnectedSession.MIN_PACKET_BYTES, complete);
    } else if (writes) {
      // The response waits for pending writes, which may include the previous connection's will, so
      // that this connection's messages are stored after that will.
      session.emitAfterPendingWrites(ConnectedSession.MIN_PACKET_BYTES, complete);
    } else {
      complete.run();
    }
  }

  /**
   * Checks that the session can be persisted if it needs to be, and throws if not. Returns whether
   * the connect changes stored state, so that its response must wait for a write.
   */
  private boolean admit(ConnectRequest request, SessionRegistry.@Nullable Entry known) {
    SessionKey key = request.clientIdentity().key();
    boolean hasRow = known != null && known.isStored();
    boolean wantsRow = request.expirySeconds() > 0;
    if (wantsRow && !hasRow && !hasRoomForSession(key.user())) {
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

  private boolean hasRoomForSession(String user) {
    long count = sessionRegistry.storedOf(user) + 1L;
    sessionContext
        .deviceProblemTracker()
        .recordUse(
            new DeviceQuota.Limit("escrowmq.mqtt.max-sessions-per-user", maxPerUser), user, count);
    return count <= maxPerUser;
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
    return sessionContext.sessionStore().get(key);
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
            sessionContext.time().nowMs(),
            sessionContext.quotas().connect(key.user()));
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
            && write(session, expirySeconds, sessionContext.storeTimeMs());
    session.detached();
    subscriptions.endAll(session);
    events.disconnected(session, publishWill);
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

  /**
   * Queues the write of the session's state. Returns false if the state is too large to be stored.
   */
  private boolean write(ConnectedSession session, long expirySeconds, long awaySinceMs) {
    SessionStore store = sessionContext.sessionStore();
    SessionKey key = session.identity.key();
    session.changes.storedCaughtUp = session.isCaughtUp();
    if (awaySinceMs == SessionRow.CONNECTED
        && session.changes.isTracking()
        && store.putDelta(key, rowBuilder.delta(session))) {
      return true;
    }
    SessionRow row = rowBuilder.complete(session, expirySeconds, awaySinceMs);
    SessionStore.Layout layout = store.put(key, row);
    switch (layout) {
      case SINGLE_ROW -> session.changes.stopTracking();
      case SNAPSHOT -> session.changes.onSnapshot(row);
      case TOO_LARGE ->
          LOG.error(
              "Ending the session of client {}: its filters and offsets exceed {} bytes. Use fewer or narrower filters",
              key,
              SessionStore.MAX_BYTES);
    }
    return layout != SessionStore.Layout.TOO_LARGE;
  }

  /** Removes a disconnected session, if it exists. */
  private void remove(SessionKey key) {
    SessionRegistry.Entry entry = sessionRegistry.find(key);
    sessionRegistry.remove(key);
    if (entry != null && entry.isStored()) {
      SessionWriter sessionWriter = sessionContext.sessionWriter();
      sessionContext.sessionStore().delete(key);
      // The session's QoS 2 rows are deleted once the session's deletion is durable, because the
      // scan below then sees every row that its connection wrote. Rows that a crash leaves behind
      // are deleted at the next startup.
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
      sessionContext.counters().count(SessionContext.Event.SESSIONS_EXPIRED_TOTAL);
      remove(key);
    }
    willPublisher.sendDue();
  }

  /** Queues the writes of the session rows that a response or message is waiting for. */
  void writeDue() {
    ReadySessions.drainAttached(sessionContext.readySessions().due).forEach(this::writeConnected);
  }

  /**
   * Queues the writes of a checkpoint: first the changed sessions that are not caught up, then the
   * offsets of the topics' head readers. A session that is caught up needs no write, because its
   * position is that of the head readers.
   */
  void checkpoint() {
    for (ConnectedSession session :
        ReadySessions.drainAttached(sessionContext.readySessions().changed)) {
      session.changed = false;
      if (!session.changes.storedCaughtUp || !session.isCaughtUp()) {
        writeConnected(session);
      }
    }
    if (sessionRegistry.stored() > 0) {
      topicFeedRegistry.all().forEach(this::writeReaders);
    }
  }

  private void writeReaders(TopicFeed feed) {
    for (int queue = 0; queue < feed.head.queues(); queue++) {
      if (feed.head.get(queue) != feed.storedHead.get(queue)) {
        ReaderRow row = new ReaderRow(feed.queue(queue), feed.head.get(queue));
        sessionContext.sessionWriter().put(DeviceTable.READERS, row.key(), row.value());
        feed.storedHead.set(queue, row.offset());
      }
    }
  }

  private void writeConnected(ConnectedSession session) {
    if (!write(session, session.identity.expirySeconds(), SessionRow.CONNECTED)) {
      boolean _ =
          end(
              session.identity.key(),
              DeviceConnection.DisconnectReason.LIMIT_EXCEEDED,
              "the session has more filters and queues than can be stored; use narrower filters");
    }
  }
}
