package io.escrowmq.device.topics;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs two readers for each queue. The head reader matches each new message against all filters
 * once. A session that has no room for a message, or was disconnected, lags and is served by the
 * catch-up reader until it reaches the head.
 */
final class SessionQueueReaders {

  private static final Logger LOG = LoggerFactory.getLogger(SessionQueueReaders.class);

  /** A session that lags by more messages than this skips QoS 0 messages. */
  private static final int MAX_QOS_0_LAG = 100_000;

  private final SessionContext sessionContext;
  private final QueueFeedRegistry queueFeedRegistry;
  private final SessionDispatcher sessionDispatcher;
  private final QueuePageCache queuePageCache;
  private final Set<QueueFeed> catchingUp = new LinkedHashSet<>();
  private final Set<QueueFeed> failed = new LinkedHashSet<>();

  SessionQueueReaders(
      SessionContext sessionContext,
      QueueFeedRegistry queueFeedRegistry,
      SessionDispatcher sessionDispatcher) {
    this.sessionContext = sessionContext;
    this.queueFeedRegistry = queueFeedRegistry;
    this.sessionDispatcher = sessionDispatcher;
    this.queuePageCache = new QueuePageCache(sessionContext.services().log());
  }

  /** Schedules catch-up reads for a lagging session, if it has room. */
  void wake(ConnectedSession session) {
    if (session.hasRoom()) {
      catchingUp.addAll(session.catchUpCursors.keySet());
    }
  }

  boolean isBusy() {
    return !catchingUp.isEmpty() || !queueFeedRegistry.withNewMessages.isEmpty();
  }

  /** Reads one page of each queue that has messages to deliver. */
  void step() {
    forEachFeed(catchingUp, this::catchUp);
    forEachFeed(queueFeedRegistry.withNewMessages, this::readHead);
  }

  /** Schedules the failed reads for a retry, and clears the page cache. */
  void retryAndEvict() {
    catchingUp.addAll(failed);
    queueFeedRegistry.withNewMessages.addAll(failed);
    failed.clear();
    queuePageCache.evictTo(0);
  }

  private void forEachFeed(Set<QueueFeed> due, Predicate<QueueFeed> hasMore) {
    List<QueueFeed> now = due.stream().filter(it -> !it.dropped && !failed.contains(it)).toList();
    due.clear();
    for (QueueFeed feed : now) {
      try {
        if (hasMore.test(feed)) {
          due.add(feed);
        }
      } catch (RuntimeException e) {
        if (!feed.failing) {
          LOG.warn(
              "Delivery to devices is delayed, because queue {} cannot be read: {}",
              feed.queue,
              BrokerFailures.of(e).describe());
        }
        feed.failing = true;
        failed.add(feed);
      }
      sessionContext.readySessions().flush();
    }
  }

  private boolean readHead(QueueFeed feed) {
    QueuePageCache.Page page = queuePageCache.read(feed, feed.head);
    feed.failing = false;
    for (long offset = page.from(); offset < page.end(); offset++) {
      QueuePageCache.Entry entry = page.at(offset);
      SessionDispatcher.LazyMessage lazyMessage =
          new SessionDispatcher.LazyMessage(entry.message(), entry.path());
      feed.head = offset + 1;
      for (var wanted : queueFeedRegistry.tree.match(entry.path()).entrySet()) {
        ConnectedSession session = wanted.getKey();
        if (!session.catchUpCursors.containsKey(feed)
            && !sessionDispatcher.offer(session, lazyMessage, wanted.getValue(), false)) {
          CatchUpCursor.begin(session, feed, offset, offset);
        }
      }
    }
    feed.head = page.end();
    return page.more();
  }

  private boolean catchUp(QueueFeed feed) {
    long start =
        feed.nextStart(
            feed.lagging.stream()
                .filter(catchUpCursor -> catchUpCursor.session.hasRoom())
                .mapToLong(catchUpCursor -> catchUpCursor.cursor));
    if (start < 0) {
      return false;
    }
    if (!sessionContext.services().isReadable(feed.queue.topic())) {
      // Cached pages would bypass the check that the topic is readable.
      failed.add(feed);
      return false;
    }
    QueuePageCache.Page page = queuePageCache.pageAt(feed, start);
    long first = Math.min(Math.max(start, page.from()), feed.head);
    long end = page.entries().isEmpty() ? feed.head : Math.min(page.end(), feed.head);
    List<CatchUpCursor> participants = new ArrayList<>();
    for (CatchUpCursor catchUpCursor : feed.lagging) {
      if (catchUpCursor.cursor >= start && catchUpCursor.cursor < end) {
        catchUpCursor.inCurrentPage = true;
        participants.add(catchUpCursor);
      }
    }
    participants.stream()
        .filter(catchUpCursor -> catchUpCursor.cursor < first)
        .forEach(catchUpCursor -> recordMissed(catchUpCursor, first));
    deliverPage(page, first, Math.min(end, page.end()), participants.size());
    for (CatchUpCursor catchUpCursor : participants) {
      if (catchUpCursor.inCurrentPage) {
        catchUpCursor.inCurrentPage = false;
        catchUpCursor.moveTo(end);
      }
    }
    feed.onPageRead(end);
    return feed.lagging.stream().anyMatch(catchUpCursor -> catchUpCursor.session.hasRoom());
  }

  private void recordMissed(CatchUpCursor catchUpCursor, long first) {
    sessionContext
        .deviceProblemTracker()
        .recordMissed(catchUpCursor.session.identity.key(), first - catchUpCursor.cursor);
    catchUpCursor.cursor = first;
  }

  private void deliverPage(QueuePageCache.Page page, long first, long end, int participants) {
    QueueFeed feed = page.feed();
    int left = participants;
    for (long offset = first; offset < end && left > 0; offset++) {
      QueuePageCache.Entry entry = page.at(offset);
      SessionDispatcher.LazyMessage lazyMessage =
          new SessionDispatcher.LazyMessage(entry.message(), entry.path());
      for (var wanted : queueFeedRegistry.tree.match(entry.path()).entrySet()) {
        CatchUpCursor catchUpCursor = wanted.getKey().catchUpCursors.get(feed);
        if (catchUpCursor != null
            && catchUpCursor.inCurrentPage
            && catchUpCursor.cursor <= offset
            && !sessionDispatcher.offer(
                catchUpCursor.session,
                lazyMessage,
                wanted.getValue(),
                isLate(catchUpCursor, offset))) {
          catchUpCursor.stopAt(offset);
          left--;
        }
      }
    }
  }

  private static boolean isLate(CatchUpCursor catchUpCursor, long offset) {
    return offset < Math.max(catchUpCursor.liveFrom, catchUpCursor.feed.head - MAX_QOS_0_LAG);
  }
}
