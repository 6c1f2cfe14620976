package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Delivers messages to sessions and processes their acknowledgements. */
final class SessionDispatcher {

  private static final int RETAINED_PAGE = 200;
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
      ConnectedSession connectedSession,
      LazyMessage lazyMessage,
      List<ActiveSubscription> matching,
      boolean skipQos0) {
    QueueId queue = lazyMessage.message.queueId();
    long offset = lazyMessage.message.queueOffset();
    List<TopicFilter> topicFilters = new ArrayList<>(matching.size());
    for (ActiveSubscription subscription : matching) {
      if (subscription.hasBegun(queue, offset)) {
        topicFilters.add(subscription.topicFilter);
      }
    }
    if (topicFilters.isEmpty()) {
      return true;
    }
    if (!connectedSession.hasRoom() || !checkCredentials(connectedSession)) {
      return false;
    }
    if (connectedSession.inFlightMessages.isBlocked(queue.topic())) {
      // The topic is readable again, and its unacknowledged messages must be resent first.
      connectedSession.wake();
      return false;
    }
    deliver(
        connectedSession,
        lazyMessage.publishedMessage(),
        topicFilters,
        new SessionRow.InQueue(queue, offset),
        skipQos0);
    return true;
  }

  /**
   * Returns whether the user's credentials are still valid, and disconnects the client if not. A
   * user whose secret has changed must log in again, and must not miss messages meanwhile.
   */
  boolean checkCredentials(ConnectedSession connectedSession) {
    boolean known =
        sessionContext.rights().isKnown(connectedSession.identity.clientIdentity().caller());
    if (!known) {
      connectedSession.disconnect(
          DeviceConnection.DisconnectReason.NOT_AUTHORIZED,
          "the user was deleted or disabled, or its secret has changed");
    }
    return known;
  }

  boolean mayRead(ConnectedSession connectedSession, String path) {
    return sessionContext
        .rights()
        .mayRead(connectedSession.identity.clientIdentity().caller(), path);
  }

  private void deliver(
      ConnectedSession connectedSession,
      PublishedMessage message,
      List<TopicFilter> topicFilters,
      SessionRow.Source source,
      boolean skipQos0) {
    DeviceMessage deviceMessage = message.deviceMessage();
    boolean own = message.publisher() == connectedSession.identity.publisherId();
    int wanted = -1;
    boolean retain = source instanceof SessionRow.RetainedAt;
    List<Integer> ids = new ArrayList<>(0);
    for (TopicFilter topicFilter : topicFilters) {
      if (!(own && topicFilter.noLocal())) {
        wanted = Math.max(wanted, topicFilter.qos());
        retain |= topicFilter.retainAsPublished() && deviceMessage.retain();
        ids.add(topicFilter.id());
      }
    }
    ids.removeIf(id -> id == 0);
    int qos = Math.min(wanted, deviceMessage.qos());
    if (qos >= (skipQos0 ? 1 : 0)
        && mayRead(connectedSession, deviceMessage.path())
        && !isExpired(message)) {
      OutboundPublish outboundPublish = outgoing(connectedSession, message, qos, retain, ids);
      var stored =
          new SessionRow.StoredDelivery(
              outboundPublish.packetId(), qos, retain, false, ids, source);
      boolean _ = send(connectedSession, outboundPublish, stored, () -> {});
    }
  }

  boolean isExpired(PublishedMessage message) {
    boolean expired = message.isExpired(sessionContext.time().nowMs());
    if (expired) {
      sessionContext.eventCounters().count(SessionContext.Event.MESSAGES_EXPIRED);
    }
    return expired;
  }

  OutboundPublish outgoing(
      ConnectedSession connectedSession,
      PublishedMessage message,
      int qos,
      boolean retain,
      List<Integer> ids) {
    int id = qos == 0 ? 0 : connectedSession.inFlightMessages.nextId();
    long left = message.secondsLeft(sessionContext.time().nowMs());
    return new OutboundPublish(message.deviceMessage(), qos, retain, ids, left, id, false);
  }

  /**
   * Sends a new message.
   *
   * @param finished runs when the delivery is complete
   * @return false if the message is too large for the client
   */
  boolean send(
      ConnectedSession connectedSession,
      OutboundPublish message,
      SessionRow.@Nullable StoredDelivery stored,
      Runnable finished) {
    if (!connectedSession.deviceConnection.fits(message)) {
      sessionContext.eventCounters().count(SessionContext.Event.MESSAGES_TOO_LARGE);
      return false;
    }
    if (message.qos() == 0) {
      finished.run();
    } else {
      connectedSession.inFlightMessages.add(
          new InFlightMessages.InFlightMessage(
              message.packetId(), message.qos(), stored, finished));
      connectedSession.markChanged();
    }
    if (message.qos() == 2) {
      // After a crash the message must be resent with the same packet id, which the client uses to
      // detect duplicates.
      connectedSession.emitWhenDurable(
          estimatedBytes(message), () -> connectedSession.send(message));
    } else {
      connectedSession.emit(estimatedBytes(message), () -> connectedSession.send(message));
    }
    sessionContext.eventCounters().count(SessionContext.Event.MESSAGES_DELIVERED);
    return true;
  }

  private static int estimatedBytes(OutboundPublish message) {
    return message.deviceMessage().sizeBytes() + ConnectedSession.MIN_PACKET_BYTES;
  }

  /** Handles the acknowledgement of a QoS 1 message, or the rejection of a QoS 2 message. */
  void acknowledged(ConnectedSession connectedSession, int packetId, int qos) {
    InFlightMessages.InFlightMessage inFlightMessage =
        connectedSession.inFlightMessages.find(packetId);
    if (inFlightMessage != null && inFlightMessage.qos == qos && !inFlightMessage.isReleased()) {
      finish(connectedSession, inFlightMessage);
    }
  }

  /** Handles the client's confirmation that it has received a QoS 2 message (PUBREC in MQTT). */
  void received(ConnectedSession connectedSession, int packetId) {
    InFlightMessages.InFlightMessage inFlightMessage =
        connectedSession.inFlightMessages.find(packetId);
    if (inFlightMessage == null) {
      connectedSession.emit(
          ConnectedSession.MIN_PACKET_BYTES,
          () -> connectedSession.deviceConnection.release(packetId));
    } else if (inFlightMessage.qos == 2) {
      release(connectedSession, inFlightMessage);
    }
  }

  /**
   * Persists the release before sending it: once the client has released the packet id, a resent
   * message would be treated as new.
   */
  private void release(
      ConnectedSession connectedSession, InFlightMessages.InFlightMessage inFlightMessage) {
    inFlightMessage.release();
    connectedSession.inFlightMessages.sent(inFlightMessage);
    connectedSession.emitWhenDurable(
        ConnectedSession.MIN_PACKET_BYTES,
        () -> connectedSession.deviceConnection.release(inFlightMessage.id));
  }

  /** Handles the client's confirmation that the packet id is released (PUBCOMP in MQTT). */
  void completed(ConnectedSession connectedSession, int packetId) {
    InFlightMessages.InFlightMessage inFlightMessage =
        connectedSession.inFlightMessages.find(packetId);
    if (inFlightMessage != null && inFlightMessage.isReleased()) {
      finish(connectedSession, inFlightMessage);
    }
  }

  private static void finish(
      ConnectedSession connectedSession, InFlightMessages.InFlightMessage inFlightMessage) {
    connectedSession.inFlightMessages.finish(inFlightMessage);
    connectedSession.markChanged();
    connectedSession.wake();
  }

  /** Resends, in order, the messages that the previous connection left unacknowledged. Blocks. */
  void resend(ConnectedSession connectedSession) {
    for (InFlightMessages.InFlightMessage inFlightMessage :
        connectedSession.inFlightMessages.toResend()) {
      if (!connectedSession.hasRoomToResend() || !checkCredentials(connectedSession)) {
        return;
      }
      Optional<SessionRow.StoredDelivery> wanted =
          Optional.ofNullable(inFlightMessage.stored).filter(stored -> !stored.released());
      if (wanted.isPresent()
          && !sessionContext.services().isReadable(wanted.get().source().topic())) {
        connectedSession.inFlightMessages.block(inFlightMessage);
        sessionContext.readySessions().polling.add(connectedSession);
        continue;
      }
      Optional<OutboundPublish> redelivery =
          wanted.flatMap(stored -> redelivery(connectedSession, stored));
      if (redelivery.isPresent()) {
        connectedSession.inFlightMessages.sent(inFlightMessage);
        connectedSession.emit(
            estimatedBytes(redelivery.get()), () -> connectedSession.send(redelivery.get()));
      } else {
        wanted.ifPresent(stored -> sendReplacement(connectedSession, stored));
        abandon(connectedSession, inFlightMessage);
      }
    }
  }

  private void abandon(
      ConnectedSession connectedSession, InFlightMessages.InFlightMessage inFlightMessage) {
    if (inFlightMessage.qos == 2) {
      release(connectedSession, inFlightMessage);
    } else {
      finish(connectedSession, inFlightMessage);
    }
  }

  /**
   * Sends the retained message that has replaced an unacknowledged one, if its QoS is 0. Such a
   * message is not delivered from its queue, so the client would otherwise get no retained message
   * for the path.
   */
  private void sendReplacement(
      ConnectedSession connectedSession, SessionRow.StoredDelivery storedDelivery) {
    if (storedDelivery.source() instanceof SessionRow.RetainedAt it
        && mayRead(connectedSession, it.path())) {
      sessionContext
          .services()
          .retained()
          .find(it.path())
          .map(newer -> DeviceMessageCodec.of(newer, it.path()))
          .filter(newer -> newer.deviceMessage().qos() == 0 && !isExpired(newer))
          .map(newer -> outgoing(connectedSession, newer, 0, true, storedDelivery.filterIds()))
          .ifPresent(newer -> {
            boolean _ = send(connectedSession, newer, null, () -> {});
          });
    }
  }

  /**
   * Builds the redelivery of a message. Returns empty if the message is gone or can no longer be
   * sent to this client.
   */
  private Optional<OutboundPublish> redelivery(
      ConnectedSession connectedSession, SessionRow.StoredDelivery storedDelivery) {
    Optional<PublishedMessage> found =
        switch (storedDelivery.source()) {
          case SessionRow.RetainedAt it -> findUnchangedRetained(it);
          case SessionRow.InQueue it -> readStored(connectedSession, it);
        };
    return found
        .filter(it -> mayRead(connectedSession, it.deviceMessage().path()))
        .map(it ->
            new OutboundPublish(
                it.deviceMessage(),
                storedDelivery.qos(),
                storedDelivery.retain(),
                storedDelivery.filterIds(),
                it.secondsLeft(sessionContext.time().nowMs()),
                storedDelivery.packetId(),
                true))
        .filter(connectedSession.deviceConnection::fits);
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
      ConnectedSession connectedSession, SessionRow.InQueue place) {
    List<Message> found =
        sessionContext
            .services()
            .log()
            .read(place.queue(), place.offset(), SINGLE_MESSAGE)
            .messages();
    if (found.isEmpty()) {
      sessionContext.deviceProblemTracker().recordMissed(connectedSession.identity.key(), 1);
    }
    return found.stream()
        .findFirst()
        .flatMap(it -> DevicePaths.pathOf(it).map(path -> DeviceMessageCodec.of(it, path)));
  }

  /**
   * Continues sending the retained messages for a new filter. Each message is read only when the
   * session has room, so it is never older than a message that the session received live. Blocks.
   */
  void sendRetained(ActiveSubscription subscription) {
    ConnectedSession connectedSession = subscription.connectedSession;
    String after = subscription.retainedAfter;
    if (after == null || !connectedSession.hasRoom() || !checkCredentials(connectedSession)) {
      return;
    }
    TopicFilter topicFilter = subscription.topicFilter;
    List<String> paths = candidates(topicFilter.text(), after);
    connectedSession.markChanged();
    for (String path : paths) {
      if (DevicePaths.matches(topicFilter.text(), path)
          && sessionContext.services().isReadable(DevicePaths.topicOf(path))) {
        if (!connectedSession.hasRoom()) {
          return;
        }
        sessionContext
            .services()
            .retained()
            .find(path)
            .ifPresent(it -> sendRetainedMessage(subscription, path, it));
      }
      subscription.retainedAfter = path;
    }
    if (paths.size() < RETAINED_PAGE) {
      subscription.retainedAfter = null;
      subscription.sinceMs = 0;
    } else {
      connectedSession.wake();
    }
  }

  private void sendRetainedMessage(ActiveSubscription subscription, String path, Message retained) {
    PublishedMessage message = DeviceMessageCodec.of(retained, path);
    if (!isDeliveredFromQueue(message, subscription)) {
      SessionRow.RetainedAt source = SessionRow.RetainedAt.of(path, retained);
      deliver(
          subscription.connectedSession, message, List.of(subscription.topicFilter), source, false);
    }
  }

  /**
   * Returns whether the message was published after the subscription began, and so is delivered
   * from its queue. A timestamp in the future is attributed to a wrong clock.
   */
  private boolean isDeliveredFromQueue(PublishedMessage message, ActiveSubscription subscription) {
    return Math.min(message.deviceMessage().qos(), subscription.topicFilter.qos()) > 0
        && message.sinceMs() > subscription.sinceMs
        && message.sinceMs() <= sessionContext.time().nowMs();
  }

  private List<String> candidates(String filter, String after) {
    String literal = DevicePaths.literalOf(filter);
    if (literal.equals(filter)) {
      return after.isEmpty() ? List.of(filter) : List.of();
    }
    List<String> paths = new ArrayList<>();
    if (after.isEmpty() && literal.length() > 1) {
      // "a/#" also matches "a".
      paths.add(literal.substring(0, literal.length() - 1));
    }
    String last = after.startsWith(literal) ? after : "";
    paths.addAll(sessionContext.services().retained().paths(literal, last, RETAINED_PAGE));
    return paths;
  }
}
