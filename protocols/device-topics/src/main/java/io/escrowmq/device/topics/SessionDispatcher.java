package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.SpanRecorder;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Delivers messages to sessions and processes their acknowledgements. */
final class SessionDispatcher {

  private static final ReadLimits SINGLE_MESSAGE = new ReadLimits(1, 1);

  private final SessionContext sessionContext;

  /** A stored message that is decoded when the first session needs it. */
  static final class LazyMessage {
    private final Message message;
    private final String path;
    private @Nullable PublishedMessage publishedMessage;

    LazyMessage(Message message, String path) {
      this.message = message;
      this.path = path;
    }

    PublishedMessage publishedMessage() {
      if (publishedMessage == null) {
        publishedMessage = DeviceMessageCodec.of(message, path);
      }
      return publishedMessage;
    }
  }

  SessionDispatcher(SessionContext sessionContext) {
    this.sessionContext = sessionContext;
  }

  /**
   * Delivers a message from a queue, once for all matching filters of the session.
   *
   * @param skipQos0 whether to skip the message if its QoS is 0
   * @return false if the message must be offered again
   */
  boolean offer(
      ConnectedSession session,
      LazyMessage lazyMessage,
      List<ActiveSubscription> matching,
      boolean skipQos0) {
    QueueId queue = lazyMessage.message.queueId();
    long offset = lazyMessage.message.queueOffset();
    List<TopicFilter> filters = new ArrayList<>(matching.size());
    for (ActiveSubscription subscription : matching) {
      if (subscription.sendsRetainedBefore(queue, offset)) {
        session.filters.onWaitingForRetained(queue, offset);
        session.wake();
        return false;
      }
      if (subscription.hasBegun(queue, offset)) {
        filters.add(subscription.filter);
      }
    }
    if (filters.isEmpty()) {
      return true;
    }
    if (!session.hasRoom() || !checkCredentials(session) || !session.isWithinQuota(queue.topic())) {
      return false;
    }
    if (session.inFlightMessages.isBlocked(queue.topic())) {
      // The topic is readable again, and its unacknowledged messages must be resent first.
      session.wake();
      return false;
    }
    session.changes.topic(queue.topic());
    SessionRow.Source source = new SessionRow.InQueue(queue, offset);
    if (deliver(session, lazyMessage.publishedMessage(), filters, source, skipQos0)) {
      recordSpan(session, lazyMessage.message);
    }
    return true;
  }

  private void recordSpan(ConnectedSession session, Message message) {
    SpanRecorder spans = sessionContext.services().spans();
    if (spans.isEnabled()) {
      TracedMessage.of(message)
          .ifPresent(traced -> {
            String clientId = session.identity.clientIdentity().clientId();
            MessageSpan.Step step =
                new MessageSpan.Delivered("", clientId, message.queueOffset(), 1);
            spans.record(
                new MessageSpan(
                    step, List.of(traced), message.storeTimeMs(), sessionContext.time().nowMs()));
          });
    }
  }

  /**
   * Returns whether the user's credentials are still valid, and disconnects the client if not. Call
   * before a delivery: with invalid credentials, the permission check would skip messages that the
   * client should receive after its next login.
   */
  boolean checkCredentials(ConnectedSession session) {
    boolean known = sessionContext.rights().isKnown(session.identity.clientIdentity().caller());
    if (!known) {
      session.disconnect(
          DeviceConnection.DisconnectReason.NOT_AUTHORIZED,
          "the user was deleted or disabled, or its secret has changed");
    }
    return known;
  }

  boolean mayRead(ConnectedSession session, String path) {
    return sessionContext.rights().mayRead(session.identity.clientIdentity().caller(), path);
  }

  /**
   * Sends a message with the highest QoS of the matching filters. Returns false if the message is
   * skipped, for example because it has expired, is too large, or the user may not read it.
   */
  boolean deliver(
      ConnectedSession session,
      PublishedMessage message,
      List<TopicFilter> filters,
      SessionRow.Source source,
      boolean skipQos0) {
    DeviceMessage deviceMessage = message.deviceMessage();
    boolean own = message.publisher() == session.identity.publisherId();
    int wanted = -1;
    boolean retain = source instanceof SessionRow.RetainedAt;
    List<Integer> ids = new ArrayList<>(0);
    for (TopicFilter filter : filters) {
      if (!(own && filter.noLocal())) {
        wanted = Math.max(wanted, filter.qos());
        retain |= filter.retainAsPublished() && deviceMessage.retain();
        ids.add(filter.id());
      }
    }
    ids.removeIf(id -> id == 0);
    int qos = Math.min(wanted, deviceMessage.qos());
    if (qos >= (skipQos0 ? 1 : 0)
        && mayRead(session, deviceMessage.path())
        && !isExpired(message)) {
      OutboundPublish outboundPublish = outgoing(session, message, qos, retain, ids);
      var stored =
          new SessionRow.StoredDelivery(
              outboundPublish.packetId(), qos, retain, false, ids, source);
      if (send(session, outboundPublish, stored, () -> {})) {
        sessionContext
            .quotas()
            .delivered(session.identity.key().user(), source.topic(), deviceMessage.sizeBytes());
        return true;
      }
    }
    return false;
  }

  boolean isExpired(PublishedMessage message) {
    boolean expired = sessionContext.messageClock().isExpired(message);
    if (expired) {
      sessionContext.counters().count(SessionContext.Event.MESSAGES_EXPIRED_TOTAL);
    }
    return expired;
  }

  OutboundPublish outgoing(
      ConnectedSession session,
      PublishedMessage message,
      int qos,
      boolean retain,
      List<Integer> ids) {
    int id = qos == 0 ? 0 : session.inFlightMessages.nextId();
    long left = sessionContext.messageClock().secondsLeft(message);
    return new OutboundPublish(message.deviceMessage(), qos, retain, ids, left, id, false);
  }

  /**
   * Sends a new message.
   *
   * @param finished runs when the delivery is complete
   * @return false if the message is too large for the client
   */
  boolean send(
      ConnectedSession session,
      OutboundPublish message,
      SessionRow.@Nullable StoredDelivery stored,
      Runnable finished) {
    if (!session.deviceConnection.fits(message)) {
      sessionContext.counters().count(SessionContext.Event.MESSAGES_TOO_LARGE_TOTAL);
      return false;
    }
    if (message.qos() == 0) {
      finished.run();
    } else {
      session.inFlightMessages.add(
          new InFlightMessages.InFlightMessage(
              message.packetId(), message.qos(), stored, finished));
      session.markChanged();
    }
    if (message.qos() == 2) {
      // After a crash the message must be resent with the same packet id, which the client uses to
      // detect duplicates.
      session.emitWhenDurable(estimatedBytes(message), () -> session.send(message));
    } else {
      session.emit(estimatedBytes(message), () -> session.send(message));
    }
    sessionContext.counters().count(SessionContext.Event.MESSAGES_DELIVERED_TOTAL);
    return true;
  }

  private static int estimatedBytes(OutboundPublish message) {
    return message.deviceMessage().sizeBytes() + ConnectedSession.MIN_PACKET_BYTES;
  }

  /** Handles the acknowledgement of a QoS 1 message, or the rejection of a QoS 2 message. */
  void acknowledged(ConnectedSession session, int packetId, int qos) {
    InFlightMessages.InFlightMessage inFlightMessage = session.inFlightMessages.find(packetId);
    if (inFlightMessage != null && inFlightMessage.qos == qos && !inFlightMessage.isReleased()) {
      finish(session, inFlightMessage);
    }
  }

  /** Handles the client's confirmation that it has received a QoS 2 message (PUBREC in MQTT). */
  void received(ConnectedSession session, int packetId) {
    InFlightMessages.InFlightMessage inFlightMessage = session.inFlightMessages.find(packetId);
    if (inFlightMessage == null) {
      session.emit(
          ConnectedSession.MIN_PACKET_BYTES, () -> session.deviceConnection.release(packetId));
    } else if (inFlightMessage.qos == 2) {
      release(session, inFlightMessage);
    }
  }

  /**
   * Sends the release (PUBREL in MQTT) of a QoS 2 message, after the release has become durable.
   * Otherwise the server could resend the message after a crash, and a client that has already
   * released the packet id would treat the message as new.
   */
  private void release(ConnectedSession session, InFlightMessages.InFlightMessage inFlightMessage) {
    inFlightMessage.release();
    session.inFlightMessages.sent(inFlightMessage);
    session.emitWhenDurable(
        ConnectedSession.MIN_PACKET_BYTES,
        () -> session.deviceConnection.release(inFlightMessage.id));
  }

  /** Handles the client's confirmation that the packet id is released (PUBCOMP in MQTT). */
  void completed(ConnectedSession session, int packetId) {
    InFlightMessages.InFlightMessage inFlightMessage = session.inFlightMessages.find(packetId);
    if (inFlightMessage != null && inFlightMessage.isReleased()) {
      finish(session, inFlightMessage);
    }
  }

  private static void finish(
      ConnectedSession session, InFlightMessages.InFlightMessage inFlightMessage) {
    session.inFlightMessages.finish(inFlightMessage);
    session.markChanged();
    session.wake();
  }

  /** Resends, in order, the messages that the previous connection left unacknowledged. Blocks. */
  void resend(ConnectedSession session) {
    for (InFlightMessages.InFlightMessage inFlightMessage : session.inFlightMessages.toResend()) {
      if (!session.hasRoomToResend() || !checkCredentials(session)) {
        return;
      }
      Optional<SessionRow.StoredDelivery> wanted =
          Optional.ofNullable(inFlightMessage.stored).filter(stored -> !stored.released());
      if (wanted.isPresent()
          && !sessionContext.services().isReadable(wanted.get().source().topic())) {
        session.inFlightMessages.block(inFlightMessage);
        sessionContext.readySessions().polling.add(session);
        continue;
      }
      Optional<OutboundPublish> redelivery = wanted.flatMap(stored -> redelivery(session, stored));
      if (redelivery.isPresent()) {
        session.inFlightMessages.sent(inFlightMessage);
        session.emit(estimatedBytes(redelivery.get()), () -> session.send(redelivery.get()));
      } else {
        wanted.ifPresent(stored -> sendReplacement(session, stored));
        abandon(session, inFlightMessage);
      }
    }
  }

  private void abandon(ConnectedSession session, InFlightMessages.InFlightMessage inFlightMessage) {
    if (inFlightMessage.qos == 2) {
      release(session, inFlightMessage);
    } else {
      finish(session, inFlightMessage);
    }
  }

  /**
   * Handles an unacknowledged retained message that cannot be resent because a newer one has
   * replaced it. A replacement with QoS 1 or 2 reaches the client from its queue. A replacement
   * with QoS 0 is sent here, because QoS 0 messages that arrived while the client was disconnected
   * are skipped.
   */
  private void sendReplacement(ConnectedSession session, SessionRow.StoredDelivery storedDelivery) {
    if (storedDelivery.source() instanceof SessionRow.RetainedAt it
        && mayRead(session, it.path())) {
      CatchUpCursor catchUpCursor = session.catchUpCursors.get(it.topic());
      if (catchUpCursor != null) {
        // Older messages of the path may be queued. To keep the order, the replacement is delivered
        // from its queue, even with QoS 0.
        catchUpCursor.keptPaths.add(it.path());
        return;
      }
      sessionContext
          .services()
          .retained()
          .find(it.path())
          .map(newer -> DeviceMessageCodec.of(newer, it.path()))
          .filter(newer -> newer.deviceMessage().qos() == 0 && !isExpired(newer))
          .map(newer -> outgoing(session, newer, 0, true, storedDelivery.filterIds()))
          .ifPresent(newer -> {
            boolean _ = send(session, newer, null, () -> {});
          });
    }
  }

  /**
   * Builds the redelivery of a message. Returns empty if the message is gone or can no longer be
   * sent to this client.
   */
  private Optional<OutboundPublish> redelivery(
      ConnectedSession session, SessionRow.StoredDelivery storedDelivery) {
    Optional<PublishedMessage> found =
        switch (storedDelivery.source()) {
          case SessionRow.RetainedAt it -> findUnchangedRetained(it);
          case SessionRow.InQueue it -> readStored(session, it);
        };
    return found
        .filter(it -> mayRead(session, it.deviceMessage().path()))
        .map(it ->
            new OutboundPublish(
                it.deviceMessage(),
                storedDelivery.qos(),
                storedDelivery.retain(),
                storedDelivery.filterIds(),
                sessionContext.messageClock().secondsLeft(it),
                storedDelivery.packetId(),
                true))
        .filter(session.deviceConnection::fits);
  }

  /**
   * Returns the retained message unless it has been replaced. A replacement is not a redelivery,
   * and is delivered from its queue.
   */
  private Optional<PublishedMessage> findUnchangedRetained(SessionRow.RetainedAt sent) {
    return sessionContext
        .services()
        .retained()
        .find(sent.path())
        .filter(it -> SessionRow.RetainedAt.of(sent.path(), it).equals(sent))
        .map(it -> DeviceMessageCodec.of(it, sent.path()));
  }

  private Optional<PublishedMessage> readStored(
      ConnectedSession session, SessionRow.InQueue location) {
    List<Message> found =
        sessionContext
            .services()
            .log()
            .read(location.queue(), location.offset(), SINGLE_MESSAGE)
            .messages();
    if (found.isEmpty()) {
      sessionContext.deviceProblemTracker().recordMissed(session.identity.key(), 1);
    }
    return found.stream()
        .filter(it -> it.queueOffset() == location.offset()) // otherwise removed by compaction
        .findFirst()
        .flatMap(it -> DevicePaths.pathOf(it).map(path -> DeviceMessageCodec.of(it, path)));
  }
}
