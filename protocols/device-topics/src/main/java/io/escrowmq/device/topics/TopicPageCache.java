package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.engine.HeapScaling;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;

/**
 * Reads the messages of a topic in batches, called pages. A session that accepts only a few
 * messages at a time needs the same page repeatedly, so recent pages are cached, up to {@link
 * #MAX_CACHED_BYTES}.
 */
final class TopicPageCache {

  private static final ReadLimits PAGE = new ReadLimits(1_024, 1 << 20);

  /**
   * The size of a page when many sessions lag. It is larger, because each page costs a scan of all
   * lagging sessions.
   */
  private static final ReadLimits LONG_PAGE = new ReadLimits(16_384, 4 << 20);

  private static final int LONG_PAGE_MIN_SESSIONS = 1_000;
  private static final long MAX_CACHED_BYTES = HeapScaling.scale(32 << 20);

  private final DeviceLog log;
  private final Deque<Page> cached = new ArrayDeque<>();
  private long cachedBytes;

  /** A message with its MQTT topic name (path), queue and offset. */
  record Entry(Message message, String path, int queue, long offset) {}

  /**
   * Consecutive messages of a topic, in the order in which they were stored.
   *
   * @param from the requested offsets
   * @param first the offsets of the first messages; above the requested offsets if messages were
   *     deleted
   */
  record Page(
      TopicFeed feed,
      QueueOffsets from,
      QueueOffsets first,
      QueueOffsets end,
      List<Entry> entries,
      long bytes) {}

  TopicPageCache(DeviceLog log) {
    this.log = log;
  }

  /**
   * Reads the next new messages of a topic, bypassing the cache. The given end offsets were read
   * one queue after another, so they may include a message of one queue and miss an earlier message
   * of another. The merge therefore uses a second reading of the end offsets.
   *
   * @param ends the end offsets of the queues, as read before this call
   */
  Page readHead(TopicFeed feed, QueueOffsets ends) {
    QueueOffsets until = ends.queues() > 1 ? TopicFeedRegistry.endsOf(log, feed.topic) : ends;
    return new QueueMerger(log, feed, until, PAGE).read(feed.head, ends);
  }

  /**
   * Returns a page that contains the next messages from the given offsets, up to the position of
   * the topic's head reader.
   */
  Page pageAt(TopicFeed feed, QueueOffsets start) {
    Map.Entry<Long, Page> known = feed.pages.floorEntry(start.sum());
    if (known != null
        && start.hasReached(known.getValue().from())
        && !start.hasReached(known.getValue().end())) {
      return known.getValue();
    }
    ReadLimits limits = feed.lagging.size() < LONG_PAGE_MIN_SESSIONS ? PAGE : LONG_PAGE;
    Page page = new QueueMerger(log, feed, feed.head, limits).read(start, feed.head);
    if (!page.entries().isEmpty()) {
      feed.pages.put(start.sum(), page);
      cached.add(page);
      cachedBytes += page.bytes();
      evictTo(MAX_CACHED_BYTES);
    }
    return page;
  }

  /** Evicts the oldest pages until the cache is within the given size. */
  void evictTo(long bytes) {
    while (cachedBytes > bytes) {
      Page oldest = cached.removeFirst();
      cachedBytes -= oldest.bytes();
      oldest.feed().pages.remove(oldest.from().sum());
    }
  }
}
