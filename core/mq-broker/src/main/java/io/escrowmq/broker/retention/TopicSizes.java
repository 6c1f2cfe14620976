package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Tracks the sizes of topics with a size limit or a large backlog. Measurements are stored, so that
 * a restart does not read all messages again. Thread-safe. Blocks.
 */
public final class TopicSizes {

  private final BlockStorage storage;
  private final QueueSizeMeter meter;
  private final Map<String, Long> bytesByTopic = new ConcurrentHashMap<>();
  private final LongAdder deletedMessages = new LongAdder();

  public TopicSizes(BlockStorage storage) {
    this.storage = storage;

    this.meter = new QueueSizeMeter(storage.log());
  }

  /** Returns the topic's size after the last retention pass. */
  OptionalLong lastBytes(String topic) {
    Long bytes = bytesByTopic.get(topic);
    return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes);
  }

  void setLastBytes(String topic, long bytes) {
    bytesByTopic.put(topic, bytes);
  }

  void forget(String topic) {
    bytesByTopic.remove(topic);
  }

  void countDeleted(long messages) {
    deletedMessages.add(messages);
  }

  /** Adds the counter for metrics. Served from memory. */
  public void addTo(Map<String, Long> statistics) {
    statistics.put("size-limit-deleted-messages-total", deletedMessages.sum());
  }

  /** Returns the spans of a queue from an offset on. Stores the spans if they have changed. */
  List<SizeSpan> measure(QueueId queue, long fromOffset) {
    QueueBounds bounds = storage.log().bounds(queue);
    List<SizeSpan> spans = inBlocks(queue, bounds, fromOffset);
    List<SizeSpan> known = stored(queue);
    List<SizeSpan> measured = meter.measure(queue, after(spans, bounds, fromOffset), known);
    if (!measured.equals(known)) {
      StoreWrites.atomic(storage, QueueSizeRows.write(queue, measured));
    }
    spans.addAll(measured);
    return spans;
  }

  /** Returns the spans of a queue from an offset on, with bounded reads and no write. */
  QueueSizeMeter.Estimate estimate(QueueId queue, long fromOffset, int samples) {
    QueueBounds bounds = storage.log().bounds(queue);
    List<SizeSpan> spans = inBlocks(queue, bounds, fromOffset);
    QueueSizeMeter.Estimate rest =
        meter.estimate(queue, after(spans, bounds, fromOffset), stored(queue), samples);
    spans.addAll(rest.spans());
    return new QueueSizeMeter.Estimate(spans, rest.exact());
  }

  /** Deletes the measurements of all topics except the given ones. */
  void retainOnly(Set<String> topics) {
    bytesByTopic.keySet().retainAll(topics);
    StoreWrites.deleteRows(
        storage,
        QueueSizeRows.TABLE,
        Bytes.EMPTY,
        row -> !topics.contains(QueueSizeRows.queueOf(row).topic()));
  }

  /**
   * Returns one span for the part of the queue that is in blocks, if there is such a part. This
   * span is never stored, because compaction changes the size of blocks.
   */
  private List<SizeSpan> inBlocks(QueueId queue, QueueBounds bounds, long fromOffset) {
    BlockStorage.Extent extent = storage.extent(queue);
    List<SizeSpan> spans = new ArrayList<>();
    if (fromOffset <= bounds.min() && extent.endOffset() > bounds.min() && extent.bytes() > 0) {
      SizeCursor last = new SizeCursor(storage.log(), queue, extent.endOffset() - 1, bounds.max());
      long lastTimeMs = last.hasNext() ? last.next().lastTimeMs() : Long.MAX_VALUE;
      spans.add(new SizeSpan(bounds.min(), extent.endOffset(), lastTimeMs, extent.bytes()));
    }
    return spans;
  }

  private static QueueBounds after(List<SizeSpan> spans, QueueBounds bounds, long fromOffset) {
    long from = spans.isEmpty() ? fromOffset : spans.getLast().to();
    return new QueueBounds(Math.clamp(from, bounds.min(), bounds.max()), bounds.max());
  }

  private List<SizeSpan> stored(QueueId queue) {
    Bytes key = QueueSizeRows.key(queue);
    return storage
        .tables()
        .get(QueueSizeRows.TABLE, key)
        .map(QueueSizeRows::decode)
        .orElse(List.of());
  }
}
