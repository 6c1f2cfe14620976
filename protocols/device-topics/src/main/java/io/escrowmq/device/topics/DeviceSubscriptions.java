package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Adds and removes the subscriptions of connected sessions. */
final class DeviceSubscriptions {

  private static final int MAX_FILTERS = 100;

  private final SessionContext sessionContext;
  private final QueueFeedRegistry queueFeedRegistry;
  private final SessionDispatcher sessionDispatcher;

  DeviceSubscriptions(
      SessionContext sessionContext,
      QueueFeedRegistry queueFeedRegistry,
      SessionDispatcher sessionDispatcher) {
    this.sessionContext = sessionContext;
    this.queueFeedRegistry = queueFeedRegistry;
    this.sessionDispatcher = sessionDispatcher;
  }

  /**
   * Restores the subscriptions and offsets from the session row. Blocks. Changes nothing if it
   * fails.
   */
  void resume(ConnectedSession connectedSession, SessionRow row) {
    try {
      for (SessionRow.StoredSubscription storedSubscription : row.filters()) {
        if (!storedSubscription.topicFilter().isShared()) {
          queueFeedRegistry.open(storedSubscription.topicFilter());
        }
        add(new ActiveSubscription(connectedSession, storedSubscription));
      }
    } catch (RuntimeException e) {
      connectedSession.detached();
      endAll(connectedSession);
      throw e;
    }
    for (QueueFeed queueFeed : queueFeedRegistry.of(connectedSession.subscribedTopics())) {
      long cursor = row.cursor(queueFeed.queue);
      if (cursor < queueFeed.head) {
        CatchUpCursor.begin(connectedSession, queueFeed, cursor, queueFeed.head);
      }
    }
  }

  private void add(ActiveSubscription subscription) {
    subscription.connectedSession.filters.put(subscription.topicFilter.text(), subscription);
    if (subscription.topicFilter.isShared()) {
      SharedSubscription shared =
          new SharedSubscription(subscription, sessionContext, sessionDispatcher);
      subscription.shared = shared;
      subscription.connectedSession.shares.add(shared);
    } else {
      queueFeedRegistry.tree.add(subscription);
    }
  }

  /** Adds a filter, or updates the filter with the same text. Blocks. */
  SubscribeRequest.Result subscribe(ConnectedSession connectedSession, SubscribeRequest request) {
    // Another member may receive a message after its lease expires, so exactly-once delivery cannot
    // be guaranteed.
    TopicFilter topicFilter =
        request.topicFilter().isShared()
            ? request.topicFilter().withMaxQos(1)
            : request.topicFilter();
    ActiveSubscription subscription = connectedSession.filters.get(topicFilter.text());
    boolean fresh = subscription == null;
    if (subscription == null) {
      if (connectedSession.filters.size() >= MAX_FILTERS) {
        return SubscribeRequest.Result.refused(
            new BrokerException(
                ErrorCode.THROTTLED,
                "the session has " + MAX_FILTERS + " filters, which is the limit",
                "Use wildcards, or another session."));
      }
      Map<QueueId, Long> from =
          topicFilter.isShared() ? Map.of() : open(connectedSession, topicFilter);
      subscription =
          new ActiveSubscription(
              connectedSession, new SessionRow.StoredSubscription(topicFilter, from, null, 0));
      add(subscription);
    }
    subscription.topicFilter = topicFilter;
    if (!topicFilter.isShared() && sendsRetained(request.retainHandling(), fresh)) {
      subscription.retainedAfter = "";
      subscription.sinceMs = sessionContext.time().nowMs();
    }
    connectedSession.pause();
    return SubscribeRequest.Result.granted(topicFilter.qos());
  }

  private static boolean sendsRetained(SubscribeRequest.RetainHandling when, boolean fresh) {
    return when == SubscribeRequest.RetainHandling.ALWAYS
        || (when == SubscribeRequest.RetainHandling.IF_NEW && fresh);
  }

  /**
   * Starts reading for the filter and returns its start offsets: the end offset of each queue that
   * the session has not read to its end.
   */
  private Map<QueueId, Long> open(ConnectedSession connectedSession, TopicFilter topicFilter) {
    queueFeedRegistry.open(topicFilter);
    Map<QueueId, Long> from = new HashMap<>();
    try {
      for (QueueFeed queueFeed :
          queueFeedRegistry.of(SubscribedTopics.of(Stream.of(topicFilter)))) {
        long end = sessionContext.services().log().bounds(queueFeed.queue).max();
        if (end > queueFeed.head || connectedSession.catchUpCursors.containsKey(queueFeed)) {
          from.put(queueFeed.queue, end);
        }
      }
    } catch (RuntimeException e) {
      queueFeedRegistry.close(topicFilter);
      throw e;
    }
    return from;
  }

  /** Removes a filter. Returns false if the session has no such filter. */
  boolean unsubscribe(ConnectedSession connectedSession, String text) {
    ActiveSubscription subscription = connectedSession.filters.remove(text);
    if (subscription == null) {
      return false;
    }
    end(subscription);
    SubscribedTopics subscribedTopics = connectedSession.subscribedTopics();
    List.copyOf(connectedSession.catchUpCursors.values()).stream()
        .filter(catchUpCursor -> !subscribedTopics.contains(catchUpCursor.queueFeed.queue.topic()))
        .forEach(CatchUpCursor::end);
    return true;
  }

  private void end(ActiveSubscription subscription) {
    if (subscription.shared != null) {
      subscription.shared.close(false);
    } else {
      queueFeedRegistry.tree.remove(subscription);
      queueFeedRegistry.close(subscription.topicFilter);
    }
  }

  /** Ends all subscriptions of a session whose connection has closed. */
  void endAll(ConnectedSession connectedSession) {
    connectedSession.shares.forEach(shared -> shared.close(true));
    List.copyOf(connectedSession.catchUpCursors.values()).forEach(CatchUpCursor::end);
    connectedSession.filters.values().forEach(this::end);
  }

  /** Builds the row for the current state of the session. */
  SessionRow rowOf(ConnectedSession connectedSession, long expirySeconds, long awaySinceMs) {
    Map<QueueId, Long> caughtUp = new HashMap<>();
    Map<QueueId, Long> behind = new HashMap<>();
    for (QueueFeed queueFeed : queueFeedRegistry.of(connectedSession.subscribedTopics())) {
      CatchUpCursor catchUpCursor = connectedSession.catchUpCursors.get(queueFeed);
      if (catchUpCursor != null) {
        behind.put(queueFeed.queue, catchUpCursor.cursor);
      } else if (queueFeed.head > 0) {
        caughtUp.put(queueFeed.queue, queueFeed.head);
      }
    }
    List<SessionRow.StoredSubscription> filters = new ArrayList<>();
    for (ActiveSubscription subscription : connectedSession.filters.values()) {
      Map<QueueId, Long> from = new HashMap<>(subscription.from);
      from.entrySet()
          .removeIf(it ->
              it.getValue()
                  <= behind.getOrDefault(it.getKey(), caughtUp.getOrDefault(it.getKey(), 0L)));
      subscription.from = Map.copyOf(from);
      filters.add(
          new SessionRow.StoredSubscription(
              subscription.topicFilter, from, subscription.retainedAfter, subscription.sinceMs));
    }
    return new SessionRow(
        connectedSession.identity.incarnation(),
        expirySeconds,
        awaySinceMs,
        connectedSession.identity.clientIdentity().address().getAddress().getHostAddress(),
        filters,
        caughtUp,
        behind,
        connectedSession.inFlightMessages.stored());
  }
}
