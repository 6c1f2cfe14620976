package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.rows.SubscribedTopics;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Adds and removes the subscriptions of connected sessions, within the limits on filters. */
final class DeviceSubscriptions {
  private final SessionContext sessionContext;
  private final TopicFeedRegistry topicFeedRegistry;
  private final SessionDispatcher sessionDispatcher;

  DeviceSubscriptions(
      SessionContext sessionContext,
      TopicFeedRegistry topicFeedRegistry,
      SessionDispatcher sessionDispatcher) {
    this.sessionContext = sessionContext;
    this.topicFeedRegistry = topicFeedRegistry;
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
          topicFeedRegistry.open(storedSubscription.filter());
        }
        add(new ActiveSubscription(session, storedSubscription));
      }
    } catch (RuntimeException e) {
      session.detached();
      endAll(session);
      throw e;
    }
    SubscriptionBacklog backlog = new SubscriptionBacklog();
    for (TopicFeed feed : topicFeedRegistry.of(session.subscribedTopics())) {
      long[] offsets = new long[feed.head.queues()];
      Arrays.setAll(
          offsets, queue -> Math.min(row.cursor(feed.queue(queue)), feed.head.get(queue)));
      QueueOffsets cursor = new QueueOffsets(offsets);
      if (!cursor.hasReached(feed.head)) {
        CatchUpCursor.begin(session, feed, cursor);
        backlog.add(session, feed, feed.head.copy());
      }
    }
    session.filters.sendingRetained.forEach(subscription -> subscription.backlog = backlog);
  }

  /**
   * Adds a subscription. Unless its filter is shared, the caller has opened the filter's topics
   * with {@code TopicFeedRegistry.open}. If the subscription exceeds a memory limit for filters,
   * closes the topics again and throws.
   *
   * @throws BrokerException with {@link ErrorCode#THROTTLED}
   */
  private void add(ActiveSubscription subscription) {
    ConnectedSession session = subscription.session;
    Optional<BrokerException> refusal =
        sessionContext.filterMemory().reserve(session, subscription.heapBytes);
    if (refusal.isPresent()) {
      closeTopics(subscription.filter);
      throw refusal.get();
    }
    session.filters.add(subscription);
    if (subscription.filter.isShared()) {
      SharedSubscription shared =
          new SharedSubscription(subscription, sessionContext, sessionDispatcher);
      subscription.shared = shared;
      session.sharedSubscriptions.add(shared);
    } else {
      topicFeedRegistry.tree.add(subscription);
    }
  }

  private void closeTopics(TopicFilter filter) {
    if (!filter.isShared()) {
      topicFeedRegistry.close(filter);
    }
  }

  /**
   * Adds a filter, or updates the filter with the same text. Blocks.
   *
   * @param backlogs the backlogs of the earlier filters of the same packet; empty for the first
   *     filter
   */
  SubscribeRequest.Result subscribe(
      ConnectedSession session,
      SubscribeRequest request,
      Map<String, SubscriptionBacklog> backlogs) {
    // A shared subscription is capped at QoS 1. Exactly-once delivery cannot be guaranteed, because
    // another member may receive a message after its lease expires.
    TopicFilter filter =
        request.filter().isShared() ? request.filter().withMaxQos(1) : request.filter();
    ActiveSubscription subscription = session.filters.find(filter.text());
    boolean fresh = subscription == null;
    if (subscription == null) {
      try {
        subscription = create(session, filter, backlogs);
      } catch (BrokerException e) {
        if (e.code() != ErrorCode.THROTTLED) {
          throw e;
        }
        return SubscribeRequest.Result.refused(e);
      }
    }
    subscription.filter = filter;
    if (!filter.isShared() && sendsRetained(request.retainHandling(), fresh)) {
      subscription.backlog = backlogOf(session, filter, backlogs);
      subscription.retainedAfter = "";
      subscription.sinceMs = sessionContext.time().nowMs();
      session.filters.sendingRetained.add(subscription);
    }
    markChanged(session, filter);
    session.pause();
    return SubscribeRequest.Result.granted(filter.qos());
  }

  private ActiveSubscription create(
      ConnectedSession session, TopicFilter filter, Map<String, SubscriptionBacklog> backlogs) {
    Optional<BrokerException> refusal = checkFilterCount(session, 1);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    Map<QueueId, Long> from = Map.of();
    if (!filter.isShared()) {
      topicFeedRegistry.open(filter);
      try {
        from = backlogOf(session, filter, backlogs).startOffsets();
      } catch (RuntimeException e) {
        topicFeedRegistry.close(filter);
        throw e;
      }
    }
    ActiveSubscription subscription =
        new ActiveSubscription(session, new SessionRow.StoredSubscription(filter, from, null, 0));
    add(subscription);
    return subscription;
  }

  private Optional<BrokerException> checkFilterCount(ConnectedSession session, int added) {
    DeviceQuota.Limit limit = sessionContext.settings().maxFilters();
    long count = (long) session.filters.all().size() + added;
    sessionContext.deviceProblemTracker().recordUse(limit, session.identity.key().user(), count);
    return count <= limit.value()
        ? Optional.empty()
        : Optional.of(
            new BrokerException(
                ErrorCode.THROTTLED,
                "the session has " + limit.value() + " filters, which is the limit",
                "Use wildcards, or raise " + limit.setting() + "."));
  }

  /**
   * Checks the filters of a packet against the limits, without adding a filter.
   *
   * @param refusals for each request, the reason why it is already rejected
   * @return a copy of {@code refusals} that also has an error for each filter that would exceed a
   *     limit
   */
  List<Optional<BrokerException>> checkLimits(
      ConnectedSession session,
      List<SubscribeRequest> requests,
      List<Optional<BrokerException>> refusals) {
    List<Optional<BrokerException>> checked = new ArrayList<>(refusals);
    Set<String> added = new HashSet<>();
    long reservedBytes = 0;
    for (int i = 0; i < requests.size(); i++) {
      TopicFilter filter = requests.get(i).filter();
      if (refusals.get(i).isEmpty()
          && session.filters.find(filter.text()) == null
          && !added.contains(filter.text())) {
        long bytes = ActiveSubscription.heapBytesOf(filter);
        checked.set(
            i,
            checkFilterCount(session, added.size() + 1)
                .or(() -> sessionContext.filterMemory().reserve(session, bytes)));
        if (checked.get(i).isEmpty()) {
          added.add(filter.text());
          reservedBytes += bytes;
        }
      }
    }
    sessionContext.filterMemory().release(session, reservedBytes);
    return checked;
  }

  private static boolean sendsRetained(SubscribeRequest.RetainHandling when, boolean fresh) {
    return when == SubscribeRequest.RetainHandling.ALWAYS
        || (when == SubscribeRequest.RetainHandling.IF_NEW && fresh);
  }

  private SubscriptionBacklog backlogOf(
      ConnectedSession session, TopicFilter filter, Map<String, SubscriptionBacklog> backlogs) {
    return backlogs.computeIfAbsent(
        DevicePaths.startsWithWildcard(filter.text()) ? "" : DevicePaths.topicOf(filter.text()),
        _ -> {
          SubscriptionBacklog backlog = new SubscriptionBacklog();
          for (TopicFeed feed : topicFeedRegistry.of(SubscribedTopics.of(Stream.of(filter)))) {
            backlog.add(session, feed, topicFeedRegistry.snapshotOfEnds(feed.topic));
          }
          return backlog;
        });
  }

  private static void markChanged(ConnectedSession session, TopicFilter filter) {
    session.changes.filter(filter.text());
    if (DevicePaths.startsWithWildcard(filter.text())) {
      session.changes.stopTracking();
    } else {
      session.changes.topic(DevicePaths.topicOf(filter.text()));
    }
  }

  /** Removes a filter. Returns false if the session has no such filter. */
  boolean unsubscribe(ConnectedSession session, String text) {
    ActiveSubscription subscription = session.filters.find(text);
    if (subscription == null) {
      return false;
    }
    session.filters.remove(subscription);
    end(subscription);
    markChanged(session, subscription.filter);
    SubscribedTopics subscribedTopics = session.subscribedTopics();
    List.copyOf(session.catchUpCursors.values()).stream()
        .filter(catchUpCursor -> !subscribedTopics.contains(catchUpCursor.feed.topic))
        .forEach(CatchUpCursor::end);
    return true;
  }

  private void end(ActiveSubscription subscription) {
    sessionContext.filterMemory().release(subscription.session, subscription.heapBytes);
    closeTopics(subscription.filter);
    if (subscription.shared != null) {
      subscription.shared.close(false);
    } else {
      topicFeedRegistry.tree.remove(subscription);
    }
  }

  /** Ends all subscriptions of a session whose connection has closed. */
  void endAll(ConnectedSession session) {
    session.sharedSubscriptions.forEach(shared -> shared.close(true));
    List.copyOf(session.catchUpCursors.values()).forEach(CatchUpCursor::end);
    session.filters.all().forEach(this::end);
  }
}
