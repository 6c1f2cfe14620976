package io.escrowmq.device.topics;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs two readers for each queue. The head reader matches each new message against all filters once. A session that has no room for a message, or was disconnected, lags and is served by the catch-up reader until it reaches the head.
 */
final class Readers {

  private static final Logger LOG = LoggerFactory.getLogger(Readers.class);

  /**
   * A session that lags by more messages than this skips QoS 0 messages.
   */
  private static final int MOST_BEHIND_WITH_QOS_0 = 100_000;

  private final World world;
  private final Feeds feeds;
  private final Deliveries deliveries;
  private final Pages pages;
  private final Set<Feed> catchingUp = new LinkedHashSet<>();
  private final Set<Feed> failed = new LinkedHashSet<>();

  Readers(World world, Feeds feeds, Deliveries deliveries) {
    this.world = world;
    this.feeds = feeds;
    this.deliveries = deliveries;
    this.pages = new Pages(world.services().log());
  }

  /**
   * Schedules catch-up reads for a lagging session, if it has room.
   */
  void wake(Session session) {
    if (session.hasRoom()) {
      catchingUp.addAll(session.lags.keySet());
    }
  }

  boolean isBusy() {
    return !catchingUp.isEmpty() || !feeds.fresh.isEmpty();
  }

  /**
   * Reads one page of each queue that has messages to deliver.
   */
  void step() {
    each(catchingUp, this::catchUp);
    each(feeds.fresh, this::readEnd);
  }

  /**
   * Schedules the failed reads for a retry, and clears the page cache.
   */
  void tidy() {
    catchingUp.addAll(failed);
    feeds.fresh.addAll(failed);
    failed.clear();
    pages.forgetBeyond(0);
  }

  private void each(Set<Feed> due, Predicate<Feed> goesOn) {
    List<Feed> now = due.stream().filter(it -> !it.dropped && !failed.contains(it)).toList();
    due.clear();
    for (Feed feed : now) {
      try {
        if (goesOn.test(feed)) {
          due.add(feed);
        }
      } catch (RuntimeException e) {
        if (!feed.failing) {
          LOG.warn("Delivery to devices is delayed, because queue {} cannot be read: {}", feed.queue, Refusals.of(e).describe());
        }
        feed.failing = true;
        failed.add(feed);
      }
      world.agenda().flush();
    }
  }

  private boolean readEnd(Feed feed) {
    Pages.Page page = pages.read(feed, feed.head);
    feed.failing = false;
    for (long offset = page.from(); offset < page.end(); offset++) {
      Pages.Entry entry = page.at(offset);
      Deliveries.Arrival arrival = new Deliveries.Arrival(entry.message(), entry.path());
      feed.head = offset + 1;
      for (var wanted : feeds.tree.match(entry.path()).entrySet()) {
        Session session = wanted.getKey();
        if (!session.lags.containsKey(feed)
            && !deliveries.offer(session, arrival, wanted.getValue(), false)) {
          Lag.begin(session, feed, offset, offset);
        }
      }
    }
    feed.head = page.end();
    return page.more();
  }

  private boolean catchUp(Feed feed) {
    long start =
        feed.nextStart(
            feed.behind.stream().filter(lag -> lag.session.hasRoom()).mapToLong(lag -> lag.cursor));
    if (start < 0) {
      return false;
    }
    if (!world.services().isReadable(feed.queue.topic())) {
      // Cached pages would bypass the check that the topic is readable.
      failed.add(feed);
      return false;
    }
    Pages.Page page = pages.around(feed, start);
    long first = Math.min(Math.max(start, page.from()), feed.head);
    long end = page.entries().isEmpty() ? feed.head : Math.min(page.end(), feed.head);
    List<Lag> riders = new ArrayList<>();
    for (Lag lag : feed.behind) {
      if (lag.cursor >= start && lag.cursor < end) {
        lag.riding = true;
        riders.add(lag);
      }
    }
    riders.stream().filter(lag -> lag.cursor < first).forEach(lag -> missed(lag, first));
    ride(page, first, Math.min(end, page.end()), riders.size());
    for (Lag lag : riders) {
      if (lag.riding) {
        lag.riding = false;
        lag.moveTo(end);
      }
    }
    feed.passed(end);
    return feed.behind.stream().anyMatch(lag -> lag.session.hasRoom());
  }

  private void missed(Lag lag, long first) {
    world.troubles().missed(lag.session.identity.key(), first - lag.cursor);
    lag.cursor = first;
  }

  private void ride(Pages.Page page, long first, long end, int riders) {
    Feed feed = page.feed();
    int left = riders;
    for (long offset = first; offset < end && left > 0; offset++) {
      Pages.Entry entry = page.at(offset);
      Deliveries.Arrival arrival = new Deliveries.Arrival(entry.message(), entry.path());
      for (var wanted : feeds.tree.match(entry.path()).entrySet()) {
        Lag lag = wanted.getKey().lags.get(feed);
        if (lag != null
            && lag.riding
            && lag.cursor <= offset
            && !deliveries.offer(lag.session, arrival, wanted.getValue(), isLate(lag, offset))) {
          lag.stopAt(offset);
          left--;
        }
      }
    }
  }

  private static boolean isLate(Lag lag, long offset) {
    return offset < Math.max(lag.liveFrom, lag.feed.head - MOST_BEHIND_WITH_QOS_0);
  }
}
