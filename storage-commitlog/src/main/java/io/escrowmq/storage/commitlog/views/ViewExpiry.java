package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The queries and updates of the views that retention needs for the oldest part of the log. Lookups
 * are thread-safe; only the sequencer makes changes.
 */
public final class ViewExpiry {

  private final ViewStore store;
  private final LogViews views;
  private final ViewWriteBatch viewWriteBatch;

  ViewExpiry(ViewStore store, LogViews views, ViewWriteBatch viewWriteBatch) {
    this.store = store;
    this.views = views;
    this.viewWriteBatch = viewWriteBatch;
  }

  /** Visits a released message. */
  @FunctionalInterface
  public interface ReleasedVisitor {
    void released(long queueUid, long queueOffset, BodyRef body);
  }

  /** Visits live holds whose body lies before the position. */
  public void heldBefore(long position, BiConsumer<HoldId, BodyRef> visitor) {
    views
        .holdsView()
        .forEach((id, row) -> {
          if (row.body().position() < position) {
            visitor.accept(id, row.body());
          }
        });
  }

  /**
   * Visits the released messages whose body would be lost if the log before the position were
   * deleted: the message was held before the position, and released at or after it.
   */
  public void releasedBefore(long position, ReleasedVisitor visitor) {
    store.scan(
        ViewFamily.BODIES,
        new byte[0],
        (key, value) -> {
          ByteBuffer fields = ByteBuffer.wrap(key);
          long bodyPosition = fields.getLong();
          long uid = fields.getLong();
          long offset = fields.getLong();
          if (bodyPosition < position) {
            neededBody(uid, offset, bodyPosition, position)
                .ifPresent(body -> visitor.released(uid, offset, body));
          }
          return bodyPosition < position;
        });
  }

  /**
   * Returns, for each queue with messages before the log position, the minimum offset that the
   * queue has once those messages are deleted.
   */
  public Map<QueueId, Long> minOffsetsAt(long position) {
    Map<QueueId, Long> minimums = new HashMap<>();
    before(position).forEach((queue, expired) -> minimums.put(queue, expired.max()));
    return minimums;
  }

  /** Returns the offset range of the messages before the position, by queue. */
  public Map<QueueId, QueueBounds> before(long position) {
    Map<QueueId, QueueBounds> before = new HashMap<>();
    for (QueueId name : views.queuesView().names()) {
      Optional<QueueState> queue = views.queuesView().find(name);
      if (queue.isPresent() && queue.get().bounds().size() > 0) {
        long first = views.queuesView().firstAtOrAfter(queue.get(), position);
        QueueBounds expired = new QueueBounds(queue.get().bounds().min(), first);
        if (expired.size() > 0) {
          before.put(name, expired);
        }
      }
    }
    return before;
  }

  /**
   * Returns the oldest store time of the messages at or after the position, or {@code
   * Long.MAX_VALUE} if there is none. A restored message can be older than its frame.
   */
  public long oldestStoreTimeFrom(long position) {
    return views.queuesView().names().stream()
        .flatMap(name -> views.queuesView().find(name).stream())
        .flatMap(queue -> firstEntryFrom(queue, position).stream())
        .mapToLong(IndexEntry::storeTimeMs)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private Optional<IndexEntry> firstEntryFrom(QueueState queue, long position) {
    long first = views.queuesView().firstAtOrAfter(queue, position);
    return first < queue.bounds().max() ? views.queuesView().entry(queue, first) : Optional.empty();
  }

  /** Raises the minimum offsets of the queues. Publishes immediately. */
  public void raiseMinimums(List<Map.Entry<QueueId, Long>> minimums) {
    minimums.forEach(queue -> views.queuesView().stageMin(queue.getKey(), queue.getValue()));
    views.publish();
  }

  /**
   * Drops the rows of released bodies that lie before the log position, and the days of the key
   * index that end before {@code firstTimeMs}. Publishes immediately.
   *
   * @param firstTimeMs the oldest store time of the remaining data
   */
  public void dropRowsBefore(long position, long firstTimeMs) {
    views.stageDropBefore(position, firstTimeMs);
    views.publish();
  }

  /**
   * Treats all decisions made before the time as expired, whether they are in memory or in the
   * database.
   */
  public void expireDecisions(long beforeMs) {
    views.holdsView().expire(beforeMs);
  }

  /** See {@link HoldsView#deleteDecisions}. Publishes immediately. */
  public Optional<Bytes> deleteDecisions(long beforeMs, int limit, Bytes from) {
    Optional<Bytes> next = views.holdsView().deleteDecisions(beforeMs, limit, from, viewWriteBatch);
    views.publish();
    if (next.isEmpty()) {
      views.holdsView().onDecisionsDeleted(beforeMs);
    }
    return next;
  }

  /** Returns whether the database has a decision made before the time. */
  public boolean hasDecisionsBefore(long timeMs) {
    boolean[] found = {false};
    store.scan(
        ViewFamily.DECIDED_AT,
        new byte[0],
        (key, value) -> {
          found[0] = ByteBuffer.wrap(key).getLong() < timeMs;
          return false;
        });
    return found[0];
  }

  private Optional<BodyRef> neededBody(long uid, long offset, long bodyPosition, long position) {
    return views
        .queuesView()
        .find(uid)
        .filter(queue -> offset >= queue.bounds().min() && offset < queue.bounds().max())
        .flatMap(queue -> views.queuesView().entry(queue, offset))
        .filter(entry -> entry.position() >= position)
        .map(IndexEntry::body)
        .filter(body -> body.position() == bodyPosition);
  }
}
