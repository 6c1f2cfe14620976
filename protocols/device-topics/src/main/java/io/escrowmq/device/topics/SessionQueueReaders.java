package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the subscribed topics and offers their messages to sessions. Each topic has two readers,
 * which both merge its queues in the order of arrival.
 *
 * <p>The head reader reads each new message once, and matches it against the filters of all
 * sessions. A session that cannot accept a message, or was disconnected, falls behind the head
 * reader. The catch-up reader serves such sessions until they have reached the head reader again.
 */
final class SessionQueueReaders {

  private static final Logger LOG = LoggerFactory.getLogger(SessionQueueReaders.class);

  /** A session that lags by more messages than this skips QoS 0 messages. */
  private static final int MAX_QOS_0_LAG = 100_000;

  private final SessionContext sessionContext;
  private final TopicFeedRegistry topicFeedRegistry;
  private final SessionDispatcher sessionDispatcher;
  private final TopicPageCache topicPageCache;
  private final Set<TopicFeed> catchingUp = new LinkedHashSet<>();
  private final Set<TopicFeed> failed = new LinkedHashSet<>();

  SessionQueueReaders(
      SessionContext sessionContext,
      TopicFeedRegistry topicFeedRegistry,
      SessionDispatcher sessionDispatcher) {
    this.sessionContext = sessionContext;
    this.topicFeedRegistry = topicFeedRegistry;
    this.sessionDispatcher = sessionDispatcher;
    this.topicPageCache = new TopicPageCache(sessionContext.services().log());
  }

  /** Schedules catch-up reads for a lagging session, if the session can accept more messages. */
  void wake(ConnectedSession session) {
    if (session.hasRoom()) {
      session.catchUpCursors.values().forEach(it -> catchingUp.add(it.feed));
    }
  }

  boolean isBusy() {
    return !catchingUp.isEmpty() || !topicFeedRegistry.withNewMessages.isEmpty();
  }

  /** Reads one page of each topic that has messages to deliver. */
  void step() {
    if (isBusy()) {
      forEachFeed(catchingUp, this::catchUp);
      forEachFeed(topicFeedRegistry.withNewMessages, this::readHead);
      ReadySessions.drainAttached(sessionContext.readySessions().awaitingReaders)
          .forEach(ConnectedSession::wake);
    }
  }

  /** Schedules the failed reads for a retry, and clears the page cache. */
  void retryAndEvict() {
    catchingUp.addAll(failed);
    topicFeedRegistry.withNewMessages.addAll(failed);
    failed.clear();
    topicPageCache.evictTo(0);
  }

  private void forEachFeed(Set<TopicFeed> due, Predicate<TopicFeed> hasMore) {
    List<TopicFeed> now = due.stream().filter(it -> !it.dropped && !failed.contains(it)).toList();
    due.clear();
    for (TopicFeed feed : now) {
      try {
        if (hasMore.test(feed)) {
          due.add(feed);
        }
      } catch (RuntimeException e) {
        if (!feed.failing) {
          LOG.warn(
              "Delivery to devices is delayed, because topic {} cannot be read: {}",
              feed.topic,
              BrokerFailures.of(e).describe());
        }
        feed.failing = true;
        failed.add(feed);
      }
      sessionContext.readySessions().flush();
    }
  }

  private boolean readHead(TopicFeed feed) {
    QueueOffsets ends = TopicFeedRegistry.endsOf(sessionContext.services().log(), feed.topic);
    if (ends.queues() > feed.head.queues()) {
      // The topic has new queues. Lagging sessions must be stored again, with their own offsets in
      // the new queues. After a crash they would otherwise resume at the head reader's offsets
      // there, and miss messages.
      feed.head.set(ends.queues() - 1, 0);
      feed.lagging.forEach(CatchUpCursor::markChanged);
    }
    if (feed.head.hasReached(ends)) {
      return false;
    }
    TopicPageCache.Page page = topicPageCache.readHead(feed, ends);
    feed.failing = false;
    feed.head.advanceTo(page.first());
    for (TopicPageCache.Entry entry : page.entries()) {
      try {
        offerAtHead(feed, entry);
      } finally {
        feed.head.set(entry.queue(), entry.offset() + 1);
      }
    }
    feed.head.advanceTo(page.end());
    return !feed.head.hasReached(ends);
  }

  private void offerAtHead(TopicFeed feed, TopicPageCache.Entry entry) {
    SessionDispatcher.LazyMessage lazyMessage =
        new SessionDispatcher.LazyMessage(entry.message(), entry.path());
    for (var wanted : topicFeedRegistry.tree.match(entry.path()).entrySet()) {
      ConnectedSession session = wanted.getKey();
      if (!session.catchUpCursors.containsKey(feed.topic)
          && !sessionDispatcher.offer(session, lazyMessage, wanted.getValue(), false)) {
        CatchUpCursor.begin(session, feed, feed.head);
      }
    }
  }

  private boolean catchUp(TopicFeed feed) {
    List<CatchUpCursor> ready =
        feed.lagging.stream().filter(it -> it.session.hasRoomFor(feed.topic)).toList();
    long position = feed.nextStart(ready.stream().mapToLong(it -> it.cursor.sum()));
    if (position < 0) {
      return false;
    }
    if (!sessionContext.services().isReadable(feed.topic)) {
      // An unreadable topic counts as a failed read. Check here, because a page from the cache is
      // served without asking the broker.
      failed.add(feed);
      return false;
    }
    QueueOffsets start =
        ready.stream()
            .filter(it -> it.cursor.sum() == position)
            .findFirst()
            .orElseThrow()
            .cursor
            .copy();
    TopicPageCache.Page page = topicPageCache.pageAt(feed, start);
    List<CatchUpCursor> participants = new ArrayList<>();
    for (CatchUpCursor catchUpCursor : feed.lagging) {
      if (catchUpCursor.cursor.hasReached(start) && !catchUpCursor.cursor.hasReached(page.end())) {
        catchUpCursor.inCurrentPage = true;
        participants.add(catchUpCursor);
        skipDeleted(catchUpCursor, page.first());
      }
    }
    deliverPage(page, start, participants.size());
    for (CatchUpCursor catchUpCursor : participants) {
      if (catchUpCursor.inCurrentPage) {
        catchUpCursor.inCurrentPage = false;
        catchUpCursor.moveTo(page.end());
      }
    }
    feed.onPageRead(page.end().sum());
    return feed.lagging.stream()
        .anyMatch(catchUpCursor -> catchUpCursor.session.hasRoomFor(feed.topic));
  }

  private void skipDeleted(CatchUpCursor catchUpCursor, QueueOffsets first) {
    long before = catchUpCursor.cursor.sum();
    catchUpCursor.cursor.advanceTo(first);
    long missed = catchUpCursor.cursor.sum() - before;
    if (missed > 0) {
      sessionContext
          .deviceProblemTracker()
          .recordMissed(catchUpCursor.session.identity.key(), missed);
    }
  }

  private void deliverPage(TopicPageCache.Page page, QueueOffsets start, int participants) {
    QueueOffsets reached = start.copy();
    int left = participants;
    for (int at = 0; at < page.entries().size() && left > 0; at++) {
      TopicPageCache.Entry entry = page.entries().get(at);
      if (entry.offset() >= reached.get(entry.queue())) {
        left -= offerToLagging(page.feed(), entry, reached);
        reached.set(entry.queue(), entry.offset() + 1);
      }
    }
  }

  /**
   * Offers a message to the lagging sessions that take part in the current page. A session that
   * cannot accept the message stops at the offsets {@code reached}. Returns the number of sessions
   * that stopped.
   */
  private int offerToLagging(TopicFeed feed, TopicPageCache.Entry entry, QueueOffsets reached) {
    SessionDispatcher.LazyMessage lazyMessage =
        new SessionDispatcher.LazyMessage(entry.message(), entry.path());
    int stopped = 0;
    for (var wanted : topicFeedRegistry.tree.match(entry.path()).entrySet()) {
      CatchUpCursor catchUpCursor = wanted.getKey().catchUpCursors.get(feed.topic);
      if (catchUpCursor != null
          && catchUpCursor.inCurrentPage
          && catchUpCursor.cursor.get(entry.queue()) <= entry.offset()
          && !sessionDispatcher.offer(
              catchUpCursor.session,
              lazyMessage,
              wanted.getValue(),
              isLate(catchUpCursor, entry))) {
        catchUpCursor.stopAt(reached);
        stopped++;
      }
    }
    return stopped;
  }

  private static boolean isLate(CatchUpCursor catchUpCursor, TopicPageCache.Entry entry) {
    long liveFrom =
        Math.max(
            catchUpCursor.liveFrom.get(entry.queue()),
            catchUpCursor.feed.head.get(entry.queue()) - MAX_QOS_0_LAG);
    return entry.offset() < liveFrom && !catchUpCursor.keptPaths.contains(entry.path());
  }
}
