package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Adds and removes the subscriptions of connected sessions.
 */
final class Subscriptions {

  private static final int MOST_FILTERS = 100;

  private final World world;
  private final Feeds feeds;
  private final Deliveries deliveries;

  Subscriptions(World world, Feeds feeds, Deliveries deliveries) {
    this.world = world;
    this.feeds = feeds;
    this.deliveries = deliveries;
  }

  /**
   * Restores the subscriptions and offsets from the session row. Blocks. Changes nothing if it fails.
   */
  void resume(Session session, SessionRow row) {
    try {
      for (SessionRow.Wanted wanted : row.filters()) {
        if (!wanted.filter().isShared()) {
          feeds.open(wanted.filter());
        }
        add(new Subscribed(session, wanted));
      }
    } catch (RuntimeException e) {
      session.detached();
      endAll(session);
      throw e;
    }
    for (Feed feed : feeds.of(session.reach())) {
      long cursor = row.cursor(feed.queue);
      if (cursor < feed.head) {
        Lag.begin(session, feed, cursor, feed.head);
      }
    }
  }

  private void add(Subscribed subscribed) {
    subscribed.session.filters.put(subscribed.filter.text(), subscribed);
    if (subscribed.filter.isShared()) {
      SharedFeed shared = new SharedFeed(subscribed, world, deliveries);
      subscribed.shared = shared;
      subscribed.session.shares.add(shared);
    } else {
      feeds.tree.add(subscribed);
    }
  }

  /**
   * Adds a filter, or updates the filter with the same text. Blocks.
   */
  Wish.Answer subscribe(Session session, Wish wish) {
    // Another member may receive a message after its lease expires, so exactly-once delivery cannot
    // be guaranteed.
    Filter filter = wish.filter().isShared() ? wish.filter().atMost(1) : wish.filter();
    Subscribed subscribed = session.filters.get(filter.text());
    boolean fresh = subscribed == null;
    if (subscribed == null) {
      if (session.filters.size() >= MOST_FILTERS) {
        return Wish.Answer.refused(
            new BrokerException(
                ErrorCode.THROTTLED,
                "the session has " + MOST_FILTERS + " filters, which is the limit",
                "Use wildcards, or another session."));
      }
      Map<QueueId, Long> from = filter.isShared() ? Map.of() : open(session, filter);
      subscribed = new Subscribed(session, new SessionRow.Wanted(filter, from, null, 0));
      add(subscribed);
    }
    subscribed.filter = filter;
    if (!filter.isShared() && greets(wish.retained(), fresh)) {
      subscribed.retainedAfter = "";
      subscribed.sinceMs = world.time().nowMs();
    }
    session.pause();
    return Wish.Answer.granted(filter.qos());
  }

  private static boolean greets(Wish.Retained when, boolean fresh) {
    return when == Wish.Retained.ALWAYS || (when == Wish.Retained.IF_NEW && fresh);
  }

  /**
   * Starts reading for the filter and returns its start offsets: the end offsets of the queues in which the session has not yet reached the end.
   */
  private Map<QueueId, Long> open(Session session, Filter filter) {
    feeds.open(filter);
    Map<QueueId, Long> from = new HashMap<>();
    try {
      for (Feed feed : feeds.of(Reach.of(Stream.of(filter)))) {
        long end = world.services().log().bounds(feed.queue).max();
        if (end > feed.head || session.lags.containsKey(feed)) {
          from.put(feed.queue, end);
        }
      }
    } catch (RuntimeException e) {
      feeds.close(filter);
      throw e;
    }
    return from;
  }

  /**
   * Removes a filter. Returns false if the session has no such filter.
   */
  boolean unsubscribe(Session session, String text) {
    Subscribed subscribed = session.filters.remove(text);
    if (subscribed == null) {
      return false;
    }
    end(subscribed);
    Reach reach = session.reach();
    List.copyOf(session.lags.values()).stream()
        .filter(lag -> !reach.has(lag.feed.queue.topic()))
        .forEach(Lag::end);
    return true;
  }

  private void end(Subscribed subscribed) {
    if (subscribed.shared != null) {
      subscribed.shared.close(false);
    } else {
      feeds.tree.remove(subscribed);
      feeds.close(subscribed.filter);
    }
  }

  /**
   * Ends all subscriptions of a session whose connection has closed.
   */
  void endAll(Session session) {
    session.shares.forEach(shared -> shared.close(true));
    List.copyOf(session.lags.values()).forEach(Lag::end);
    session.filters.values().forEach(this::end);
  }

  /**
   * Builds the row for the current state of the session.
   */
  SessionRow rowOf(Session session, long expirySeconds, long awaySinceMs) {
    Map<QueueId, Long> level = new HashMap<>();
    Map<QueueId, Long> behind = new HashMap<>();
    for (Feed feed : feeds.of(session.reach())) {
      Lag lag = session.lags.get(feed);
      if (lag != null) {
        behind.put(feed.queue, lag.cursor);
      } else if (feed.head > 0) {
        level.put(feed.queue, feed.head);
      }
    }
    List<SessionRow.Wanted> filters = new ArrayList<>();
    for (Subscribed subscribed : session.filters.values()) {
      Map<QueueId, Long> from = new HashMap<>(subscribed.from);
      from.entrySet()
          .removeIf(it ->
              it.getValue()
                  <= behind.getOrDefault(it.getKey(), level.getOrDefault(it.getKey(), 0L)));
      subscribed.from = Map.copyOf(from);
      filters.add(
          new SessionRow.Wanted(
              subscribed.filter, from, subscribed.retainedAfter, subscribed.sinceMs));
    }
    return new SessionRow(
        session.identity.incarnation(),
        expirySeconds,
        awaySinceMs,
        session.identity.peer().address().getAddress().getHostAddress(),
        filters,
        level,
        behind,
        session.flights.stored());
  }
}
