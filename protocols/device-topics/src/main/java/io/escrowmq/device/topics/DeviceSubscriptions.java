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
  void resume(ConnectedSession session, SessionRow row) {
    try {
      for (SessionRow.StoredSubscription storedSubscription : row.filters()) {
        if (!storedSubscription.filter().isShared()) {
          queueFeedRegistry.open(storedSubscription.filter());
        }
        add(new ActiveSubscription(session, storedSubscription));
      }
    } catch (RuntimeException e) {
      session.detached();
      endAll(session);
      throw e;
    }
    for (QueueFeed feed : queueFeedRegistry.of(session.subscribedTopics())) {
      long cursor = row.cursor(feed.queue);
      if (cursor < feed.head) {
        CatchUpCursor.begin(session, feed, cursor, feed.head);
      }
    }
  }

  private void add(ActiveSubscription subscription) {
    subscription.session.filters.put(subscription.filter.text(), subscription);
    if (subscription.filter.isShared()) {
      SharedSubscription shared =
          new SharedSubscription(subscription, sessionContext, sessionDispatcher);
      subscription.shared = shared;
      subscription.session.shares.add(shared);
    } else {
      queueFeedRegistry.tree.add(subscription);
    }
  }

  /** Adds a filter, or updates the filter with the same text. Blocks. */
  SubscribeRequest.Result subscribe(ConnectedSession session, SubscribeRequest request) {
    // Another member may receive a message after its lease expires, so exactly-once delivery cannot
    // be guaranteed.
    TopicFilter filter =
        request.filter().isShared() ? request.filter().withMaxQos(1) : request.filter();
    ActiveSubscription subscription = session.filters.get(filter.text());
    boolean fresh = subscription == null;
    if (subscription == null) {
      if (session.filters.size() >= MAX_FILTERS) {
        return SubscribeRequest.Result.refused(
            new BrokerException(
                ErrorCode.THROTTLED,
                "the session has " + MAX_FILTERS + " filters, which is the limit",
                "Use wildcards, or another session."));
      }
      Map<QueueId, Long> from = filter.isShared() ? Map.of() : open(session, filter);
      subscription =
          new ActiveSubscription(session, new SessionRow.StoredSubscription(filter, from, null, 0));
      add(subscription);
    }
    subscription.filter = filter;
    if (!filter.isShared() && sendsRetained(request.retainHandling(), fresh)) {
      subscription.retainedAfter = "";
      subscription.sinceMs = sessionContext.time().nowMs();
    }
    session.pause();
    return SubscribeRequest.Result.granted(filter.qos());
  }

  private static boolean sendsRetained(SubscribeRequest.RetainHandling when, boolean fresh) {
    return when == SubscribeRequest.RetainHandling.ALWAYS
        || (when == SubscribeRequest.RetainHandling.IF_NEW && fresh);
  }

  /**
   * Starts reading for the filter and returns its start offsets: the end offset of each queue that
   * the session has not read to its end.
   */
  private Map<QueueId, Long> open(ConnectedSession session, TopicFilter filter) {
    queueFeedRegistry.open(filter);
    Map<QueueId, Long> from = new HashMap<>();
    try {
      for (QueueFeed feed : queueFeedRegistry.of(SubscribedTopics.of(Stream.of(filter)))) {
        long end = sessionContext.services().log().bounds(feed.queue).max();
        if (end > feed.head || session.catchUpCursors.containsKey(feed)) {
          from.put(feed.queue, end);
        }
      }
    } catch (RuntimeException e) {
      queueFeedRegistry.close(filter);
      throw e;
    }
    return from;
  }

  /** Removes a filter. Returns false if the session has no such filter. */
  boolean unsubscribe(ConnectedSession session, String text) {
    ActiveSubscription subscription = session.filters.remove(text);
    if (subscription == null) {
      return false;
    }
    end(subscription);
    SubscribedTopics subscribedTopics = session.subscribedTopics();
    List.copyOf(session.catchUpCursors.values()).stream()
        .filter(catchUpCursor -> !subscribedTopics.contains(catchUpCursor.feed.queue.topic()))
        .forEach(CatchUpCursor::end);
    return true;
  }

  private void end(ActiveSubscription subscription) {
    if (subscription.shared != null) {
      subscription.shared.close(false);
    } else {
      queueFeedRegistry.tree.remove(subscription);
      queueFeedRegistry.close(subscription.filter);
    }
  }

  /** Ends all subscriptions of a session whose connection has closed. */
  void endAll(ConnectedSession session) {
    session.shares.forEach(shared -> shared.close(true));
    List.copyOf(session.catchUpCursors.values()).forEach(CatchUpCursor::end);
    session.filters.values().forEach(this::end);
  }

  /** Builds the row for the current state of the session. */
  SessionRow rowOf(ConnectedSession session, long expirySeconds, long awaySinceMs) {
    Map<QueueId, Long> caughtUp = new HashMap<>();
    Map<QueueId, Long> behind = new HashMap<>();
    for (QueueFeed feed : queueFeedRegistry.of(session.subscribedTopics())) {
      CatchUpCursor catchUpCursor = session.catchUpCursors.get(feed);
      if (catchUpCursor != null) {
        behind.put(feed.queue, catchUpCursor.cursor);
      } else if (feed.head > 0) {
        caughtUp.put(feed.queue, feed.head);
      }
    }
    List<SessionRow.StoredSubscription> filters = new ArrayList<>();
    for (ActiveSubscription subscription : session.filters.values()) {
      Map<QueueId, Long> from = new HashMap<>(subscription.from);
      from.entrySet()
          .removeIf(it ->
              it.getValue()
                  <= behind.getOrDefault(it.getKey(), caughtUp.getOrDefault(it.getKey(), 0L)));
      subscription.from = Map.copyOf(from);
      filters.add(
          new SessionRow.StoredSubscription(
              subscription.filter, from, subscription.retainedAfter, subscription.sinceMs));
    }
    return new SessionRow(
        session.identity.incarnation(),
        expirySeconds,
        awaySinceMs,
        session.identity.clientIdentity().address().getAddress().getHostAddress(),
        filters,
        caughtUp,
        behind,
        session.inFlightMessages.stored());
  }
}
