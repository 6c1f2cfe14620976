package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.jdbc.rows.MessageRow;
import io.escrowmq.storage.jdbc.rows.QueueHead;
import io.escrowmq.storage.jdbc.rows.QueueHeadCache;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The store as one group commit sees it: the data that was read from the database, plus the changes
 * of the group's batches so far. {@link GroupBatchEvaluator} modifies the overlay, and {@link
 * GroupFlusher} writes the difference. Not thread-safe.
 */
final class GroupOverlay {

  final StoreCounters counters;
  final GroupReadSet readSet = new GroupReadSet();
  final Map<QueueId, Head> heads = new LinkedHashMap<>();
  final Map<HoldId, IdState> ids = new LinkedHashMap<>();
  final Map<RowKey, RowState> rows = new LinkedHashMap<>();
  final List<Visible> visible = new ArrayList<>();

  /** The ids that were assumed to be neither held nor decided, which the write must verify. */
  final List<HoldId> assumedNew = new ArrayList<>();

  /** The rows that were assumed to be absent, which the write must verify. */
  final List<RowKey> assumedAbsent = new ArrayList<>();

  private final QueueHeadCache committed;

  GroupOverlay(StoreCounters counters, QueueHeadCache committed) {
    this.counters = counters;
    this.committed = committed;
  }

  record RowKey(String table, Bytes key) {}

  /**
   * A message that this group appends to a queue. Either {@code message} has its columns, or {@code
   * hold} identifies the row of {@code mq_hold} from which the database copies them.
   */
  record Visible(
      Head head,
      long offset,
      long position,
      long storeMs,
      @Nullable MessageRow message,
      @Nullable HoldId hold,
      Set<Long> hashes) {}

  /** The state of a queue before and after the group. */
  static final class Head {
    final QueueId queue;
    final int id;
    final @Nullable QueueHead before;
    long min;
    long next;

    /**
     * The first offset of a queue that this group restores from another store; otherwise 0. The
     * queue has no rows below this offset.
     */
    private long first;

    private Head(QueueId queue, int id, @Nullable QueueHead before) {
      this.queue = queue;
      this.id = id;
      this.before = before;
      this.min = before == null ? 0 : before.min();
      this.next = before == null ? 0 : before.next();
    }

    QueueHead after() {
      return new QueueHead(id, min, next);
    }

    void begin(long firstOffset) {
      first = firstOffset;
      min = firstOffset;
      next = firstOffset;
    }

    long minBefore() {
      return before == null ? first : Math.max(before.min(), first);
    }

    boolean isTrimmed() {
      return min > minBefore();
    }
  }

  /** The state of a hold id before and after the group. */
  static final class IdState {
    final @Nullable HeldRow heldBefore;
    final HoldStatus decisionBefore;
    @Nullable HeldRow held;
    HoldStatus decision;

    IdState(@Nullable HeldRow held, HoldStatus decision) {
      this.heldBefore = held;
      this.decisionBefore = decision;
      this.held = held;
      this.decision = decision;
    }

    /** Whether the id was held or decided before the group. */
    boolean wasUsed() {
      return heldBefore != null || decisionBefore.state() != HoldStatus.State.UNKNOWN;
    }
  }

  /** The state of a table row after the group. Version 0 means absent. */
  static final class RowState {
    final boolean existedBefore;
    long version;
    @Nullable Bytes value;
    boolean changed;

    RowState(long version, @Nullable Bytes value) {
      this.existedBefore = version != Mutation.Require.ABSENT;
      this.version = version;
      this.value = value;
    }
  }

  /** Returns the queue's head. A queue that was never used gets a new id. */
  Head head(QueueId queue) {
    Head head = heads.get(queue);
    if (head == null) {
      QueueHead before = committed.find(queue);
      head = new Head(queue, before == null ? ++counters.lastQueueId : before.id(), before);
      heads.put(queue, head);
    }
    return head;
  }

  /** Whether the group raises the minimum offset of a queue. */
  boolean hasTrimmedQueue() {
    return heads.values().stream().anyMatch(Head::isTrimmed);
  }

  /** Returns the heads of this group's queues after the group. */
  Map<QueueId, QueueHead> headsAfter() {
    Map<QueueId, QueueHead> after = new HashMap<>();
    heads.forEach((queue, head) -> after.put(queue, head.after()));
    return after;
  }

  /** Returns the queue's head if the queue ever had a message or a hold. */
  @Nullable Head existingHead(QueueId queue) {
    return heads.containsKey(queue) || committed.find(queue) != null ? head(queue) : null;
  }

  /** Returns the state of a hold id, which must be in the {@link GroupReadSet}. */
  IdState id(HoldId id) {
    IdState state = ids.get(id);
    if (state == null) {
      throw new IllegalStateException("hold " + id + " was not read");
    }
    return state;
  }

  /**
   * Returns the state of a table row. A row outside the {@link GroupReadSet} appears absent, which
   * is harmless because only preconditions read rows.
   */
  RowState row(RowKey key) {
    return rows.computeIfAbsent(key, ignored -> new RowState(0, null));
  }
}
