package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.messages.TailController.OffsetJump;
import io.escrowmq.server.rest.messages.TailController.TailPage;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.engine.HeapScaling;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * Reads one page from several queues and merges them, oldest message first. Offsets may have gaps.
 * Blocks.
 */
final class OldestFirstReader {

  /** A page ends at this size. Queues that were not read by then are read for a later page. */
  private static final long MAX_READ_BYTES = HeapScaling.scale(8 << 20);

  private static final Comparator<QueueHead> OLDEST_FIRST =
      Comparator.comparingLong((QueueHead head) -> head.loaded.getFirst().storeTimeMs())
          .thenComparingLong(head -> head.loaded.getFirst().position());

  private final OffsetServices offsets;
  private final int limit;
  private final Map<Integer, Long> next = new TreeMap<>();
  private final List<OffsetJump> jumps = new ArrayList<>();
  private long readBytes;

  /** Creates a reader for one page of at most {@code limit} messages. */
  OldestFirstReader(OffsetServices offsets, int limit) {
    this.offsets = offsets;
    this.limit = limit;
  }

  /**
   * Reads the page.
   *
   * @param start the first offset by queue number; the oldest message for a missing queue
   */
  TailPage read(List<QueueId> queues, Map<Integer, Long> start) {
    List<QueueHead> unread = unread(queues, start);
    int batchSize = Math.ceilDiv(limit, Math.max(1, unread.size()));
    PriorityQueue<QueueHead> heads = new PriorityQueue<>(OLDEST_FIRST);
    for (QueueHead head : unread) {
      if (readBytes < MAX_READ_BYTES && head.load(batchSize)) {
        heads.add(head);
      }
    }
    List<WholeMessage> found = new ArrayList<>();
    for (int taken = 0; taken < limit && !heads.isEmpty(); taken++) {
      QueueHead oldest = heads.remove();
      Message message = oldest.take();
      if (Withheld.isShown(message)) {
        found.add(WholeMessage.of(message, null));
      }
      if (oldest.needsLoad() && readBytes >= MAX_READ_BYTES) {
        break;
      }
      if (oldest.load(batchSize)) {
        heads.add(oldest);
      }
    }
    unread.forEach(head -> next.put(head.queue.queue(), head.offset));
    return new TailPage(found, next, unread.stream().allMatch(QueueHead::isAtEnd), jumps);
  }

  /** Returns the queues with unread messages, the longest backlog first. */
  private List<QueueHead> unread(List<QueueId> queues, Map<Integer, Long> start) {
    List<QueueHead> unread = new ArrayList<>();
    for (QueueId queue : queues) {
      QueueBounds bounds = offsets.bounds(queue);
      long wanted = start.getOrDefault(queue.queue(), bounds.min());
      long offset = Math.clamp(wanted, bounds.min(), bounds.max());
      if (offset != wanted) {
        jumps.add(new OffsetJump(queue.queue(), wanted, offset));
      }
      next.put(queue.queue(), offset);
      if (offset < bounds.max()) {
        unread.add(new QueueHead(queue, offset, bounds.max()));
      }
    }
    unread.sort(Comparator.comparingLong(head -> head.offset - head.end));
    return unread;
  }

  /** The unread part of a queue. */
  private final class QueueHead {

    private final QueueId queue;
    private final Deque<Message> loaded = new ArrayDeque<>();
    private long offset;
    private long end;

    QueueHead(QueueId queue, long offset, long end) {
      this.queue = queue;
      this.offset = offset;
      this.end = end;
    }

    boolean isAtEnd() {
      return offset >= end;
    }

    boolean needsLoad() {
      return loaded.isEmpty() && !isAtEnd();
    }

    Message take() {
      Message message = loaded.removeFirst();
      offset = message.queueOffset() + 1;
      return message;
    }

    /** Loads the next batch if necessary. Returns false if no message remains. */
    boolean load(int batchSize) {
      if (needsLoad()) {
        loaded.addAll(offsets.look(queue, offset, batchSize));
        loaded.forEach(message -> readBytes += message.size());
        // If nothing was read although the offset is retained, compaction has removed all remaining
        // messages, and the queue ends here. If retention has just deleted the offset, the next
        // page reports a jump.
        if (loaded.isEmpty() && offsets.bounds(queue).min() <= offset) {
          end = offset;
        }
      }
      return !loaded.isEmpty();
    }
  }
}
