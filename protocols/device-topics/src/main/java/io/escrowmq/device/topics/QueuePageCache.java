package io.escrowmq.device.topics;

import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;

/**
 * Reads queues page by page. A session with room for only a few messages at a time needs the same
 * page repeatedly, so recent pages are cached, up to {@link #MAX_CACHED_BYTES}.
 */
final class QueuePageCache {

  private static final ReadLimits PAGE = new ReadLimits(1_024, 1 << 20);

  /** Each page costs a scan of all lagging sessions, so pages are larger when many sessions lag. */
  private static final ReadLimits LONG_PAGE = new ReadLimits(16_384, 4 << 20);

  private static final int LONG_PAGE_MIN_SESSIONS = 1_000;
  private static final long MAX_CACHED_BYTES = 32 << 20;
  private static final int ENTRY_BYTES = 200;

  private final DeviceLog log;
  private final Deque<Page> cached = new ArrayDeque<>();
  private long cachedBytes;

  /** A message and its path. */
  record Entry(Message message, String path) {}

  /**
   * Consecutive messages of a queue.
   *
   * @param from the offset of the first message; above the requested offset if that message was
   *     deleted
   * @param more whether the queue had further messages
   */
  record Page(QueueFeed feed, long from, List<Entry> entries, long bytes, boolean more) {

    long end() {
      return from + entries.size();
    }

    Entry at(long offset) {
      return entries.get((int) (offset - from));
    }
  }

  QueuePageCache(DeviceLog log) {
    this.log = log;
  }

  /** Reads a page from the store, bypassing the cache. */
  Page read(QueueFeed feed, long offset) {
    return read(feed, offset, PAGE);
  }

  private Page read(QueueFeed feed, long offset, ReadLimits limits) {
    long from = offset;
    MessageBatch batch = log.read(feed.queue, from, limits);
    while (batch.messages().isEmpty() && from < batch.bounds().min()) {
      from = batch.bounds().min();
      batch = log.read(feed.queue, from, limits);
    }
    List<Entry> entries = new ArrayList<>(batch.messages().size());
    long bytes = 0;
    for (Message message : batch.messages()) {
      entries.add(new Entry(message, DevicePaths.pathOf(feed.level, message.tags().orElse(""))));
      bytes += message.size() + ENTRY_BYTES;
    }
    return new Page(feed, from, entries, bytes, from + entries.size() < batch.bounds().max());
  }

  /** Returns a page that contains the offset, or else the first page after it. */
  Page pageAt(QueueFeed feed, long offset) {
    Map.Entry<Long, Page> known = feed.pages.floorEntry(offset);
    if (known != null && offset < known.getValue().end()) {
      return known.getValue();
    }
    Page page = read(feed, offset, feed.lagging.size() < LONG_PAGE_MIN_SESSIONS ? PAGE : LONG_PAGE);
    if (!page.entries().isEmpty()) {
      feed.pages.put(page.from(), page);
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
      oldest.feed().pages.remove(oldest.from());
    }
  }
}
