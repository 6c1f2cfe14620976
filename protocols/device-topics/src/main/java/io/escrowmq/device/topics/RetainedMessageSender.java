package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.devices.RetainedMessages;
import io.escrowmq.spi.storage.Message;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/**
 * Sends the retained messages of new subscriptions: after the messages that were already queued for
 * the session when it subscribed, and before all later messages. Confined to the session event
 * loop.
 */
record RetainedMessageSender(
    SessionContext sessionContext,
    TopicFeedRegistry topicFeedRegistry,
    SessionDispatcher sessionDispatcher) {
  private static final int PAGE_SIZE = 100;

  /**
   * Sends the session's pending retained messages until flow control stops the delivery. Blocks.
   */
  void send(ConnectedSession session) {
    Iterator<ActiveSubscription> pending = session.filters.sendingRetained.iterator();
    while (pending.hasNext() && session.hasRoom() && sessionDispatcher.checkCredentials(session)) {
      ActiveSubscription subscription = pending.next();
      SubscriptionBacklog backlog = subscription.backlog;
      if (backlog != null
          && !backlog.isDelivered(
              session, topicFeedRegistry, sessionContext.services()::isReadable)) {
        sessionContext.readySessions().awaitingReaders.add(session);
      } else if (sendPage(subscription)) {
        subscription.retainedAfter = null;
        subscription.sinceMs = 0;
        subscription.backlog = null;
        pending.remove();
      }
    }
  }

  /**
   * Sends the next page of a subscription's retained messages, and returns true once all have been
   * sent. Each message is read just before it is sent, so it is never older than a message of the
   * same path that the client already has.
   */
  private boolean sendPage(ActiveSubscription subscription) {
    ConnectedSession session = subscription.session;
    RetainedMessages retained = sessionContext.services().retained();
    String filter = subscription.filter.text();
    List<String> paths =
        retained.matching(filter, Objects.requireNonNull(subscription.retainedAfter), PAGE_SIZE);
    session.changes.filter(filter);
    session.markChanged();
    for (String path : paths) {
      if (!session.hasRoom() || !session.isWithinQuota(DevicePaths.topicOf(path))) {
        return false;
      }
      if (sessionContext.services().isReadable(DevicePaths.topicOf(path))) {
        retained.find(path).ifPresent(it -> deliver(subscription, path, it));
      }
      subscription.retainedAfter = path;
    }
    if (paths.size() == PAGE_SIZE) {
      session.wake();
    }
    return paths.size() < PAGE_SIZE;
  }

  private void deliver(ActiveSubscription subscription, String path, Message retained) {
    PublishedMessage message = DeviceMessageCodec.of(retained, path);
    if (!isDeliveredFromQueue(message, subscription)) {
      // The digest that identifies this version of the retained message is needed only for a
      // redelivery on a later connection, so only a persistent session computes it.
      SessionRow.RetainedAt source =
          subscription.session.identity.stored()
              ? SessionRow.RetainedAt.of(path, retained)
              : new SessionRow.RetainedAt(path, 0);
      boolean _ =
          sessionDispatcher.deliver(
              subscription.session, message, List.of(subscription.filter), source, false);
    }
  }

  /**
   * Returns whether a retained message can be skipped, because it was published after the
   * subscription began and so reaches the client from its queue. A message with a timestamp in the
   * future is not skipped: the clock was wrong, so the timestamp does not show when the message was
   * published.
   */
  private boolean isDeliveredFromQueue(PublishedMessage message, ActiveSubscription subscription) {
    return Math.min(message.deviceMessage().qos(), subscription.filter.qos()) > 0
        && message.sinceMs() > subscription.sinceMs
        && message.sinceMs() <= sessionContext.time().nowMs();
  }
}
