package io.escrowmq.database.store.rows;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * The committed offset bounds ({@link QueueHead}) of all queues. Written by the writer thread and
 * read by any thread. Only the owner of a store changes heads, so the owner's cache is never stale.
 * Takes about 150 bytes per queue.
 *
 * <p>Heads that were committed together become visible together: a reader that has seen a commit's
 * effect on one queue also sees its effect on the others.
 */
public final class QueueHeadCache {

  private final Map<QueueId, QueueHead> heads = new ConcurrentHashMap<>();
  private final ConcurrentNavigableMap<Integer, QueueId> names = new ConcurrentSkipListMap<>();

  /**
   * Write-locked while heads are published. Readers read optimistically, and lock only if a
   * publication interfered.
   */
  private final StampedLock publication = new StampedLock();

  @Nullable
  public QueueHead find(QueueId queue) {
    long stamp = publication.tryOptimisticRead();
    QueueHead head = heads.get(queue);
    if (publication.validate(stamp)) {
      return head;
    }
    stamp = publication.readLock();
    try {
      return heads.get(queue);
    } finally {
      publication.unlockRead(stamp);
    }
  }

  public QueueBounds bounds(QueueId queue) {
    QueueHead head = find(queue);
    return head == null ? QueueBounds.EMPTY : new QueueBounds(head.min(), head.next());
  }

  public Optional<QueueId> name(int id) {
    return Optional.ofNullable(names.get(id));
  }

  /** Returns the queues that have ever had a message, in the order of their ids. */
  public List<QueueId> begun(Optional<QueueId> after, int limit) {
    QueueHead last = after.map(heads::get).orElse(null);
    return names.tailMap(last == null ? 0 : last.id(), false).values().stream()
        .filter(queue -> bounds(queue).max() > 0)
        .limit(limit)
        .toList();
  }

  public void publish(Map<QueueId, QueueHead> committed) {
    long stamp = publication.writeLock();
    try {
      committed.forEach((queue, head) -> {
        names.put(head.id(), queue);
        heads.put(queue, head);
      });
    } finally {
      publication.unlockWrite(stamp);
    }
  }

  /** Returns the next offset of every queue. */
  public Map<QueueId, Long> ends() {
    Map<QueueId, Long> ends = new HashMap<>();
    heads.forEach((queue, head) -> ends.put(queue, head.next()));
    return ends;
  }

  /**
   * Whether the message is below the minimum offset of its queue, and so is invisible although its
   * row still exists.
   */
  public boolean isTrimmed(Message message) {
    return message.queueOffset() < bounds(message.queueId()).min();
  }

  public int size() {
    return heads.size();
  }
}
