package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The store as one group commit sees it: the data that was read from the database, plus the changes
 * of the group's batches so far. {@link GroupBatchEvaluator} modifies the overlay, and the engine
 * writes the difference. Not thread-safe.
 */
public final class GroupOverlay {

  public final StoreCounters counters;
  public final GroupReadSet readSet = new GroupReadSet();
  public final Map<QueueId, Head> heads = new LinkedHashMap<>();
  public final Map<HoldId, IdState> ids = new LinkedHashMap<>();
  public final Map<RowKey, RowState> rows = new LinkedHashMap<>();
  public final List<Visible> visible = new ArrayList<>();

  /** The ids that were assumed to be neither held nor decided, which the write must verify. */
  public final List<HoldId> assumedNew = new ArrayList<>();

  /** The rows that were assumed to be absent, which the write must verify. */
  public final List<RowKey> assumedAbsent = new ArrayList<>();

  private final QueueHeadCache committed;

  public GroupOverlay(StoreCounters counters, QueueHeadCache committed) {
    this.counters = counters;
    this.committed = committed;
  }

  public record RowKey(String table, Bytes key) {}

  /**
   * A message that this group appends to a queue. Either {@code message} has its columns, or {@code
   * hold} identifies the row of {@code mq_hold} from which the database copies them.
   */
  public record Visible(
      Head head,
      long offset,
      long position,
      long storeMs,
      @Nullable MessageRow message,
      @Nullable HoldId hold,
      Set<Long> hashes) {}

  /** The state of a queue before and after the group. */
  public static final class Head {
    public final QueueId queue;
    public final int id;
    public final @Nullable QueueHead before;
    public long min;
    public long next;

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

    public QueueHead after() {
      return new QueueHead(id, min, next);
    }

    void begin(long firstOffset) {
      first = firstOffset;
      min = firstOffset;
      next = firstOffset;
    }

    public long minBefore() {
      return before == null ? first : Math.max(before.min(), first);
    }

    public boolean isTrimmed() {
      return min > minBefore();
    }
  }

  /** The state of a hold id before and after the group. */
  public static final class IdState {
    public final @Nullable HeldRow heldBefore;
    public final HoldStatus decisionBefore;
    public @Nullable HeldRow held;
    public HoldStatus decision;

    public IdState(@Nullable HeldRow held, HoldStatus decision) {
      this.heldBefore = held;
      this.decisionBefore = decision;
      this.held = held;
      this.decision = decision;
    }

    /** Whether the id was held or decided before the group. */
    public boolean wasUsed() {
      return heldBefore != null || decisionBefore.state() != HoldStatus.State.UNKNOWN;
    }
  }

  /** The state of a table row after the group. Version 0 means absent. */
  public static final class RowState {
    public final boolean existedBefore;
    public long version;
    public @Nullable Bytes value;
    public boolean changed;

    public RowState(long version, @Nullable Bytes value) {
      this.existedBefore = version != Mutation.Require.ABSENT;
      this.version = version;
      this.value = value;
    }
  }

  /** Returns the queue's head. A queue that was never used gets a new id. */
  public Head head(QueueId queue) {
    Head head = heads.get(queue);
    if (head == null) {
      QueueHead before = committed.find(queue);
      head = new Head(queue, before == null ? ++counters.lastQueueId : before.id(), before);
      heads.put(queue, head);
    }
    return head;
  }

  /** Returns the heads of this group's queues after the group. */
  public Map<QueueId, QueueHead> headsAfter() {
    Map<QueueId, QueueHead> after = new HashMap<>();
    heads.forEach((queue, head) -> after.put(queue, head.after()));
    return after;
  }

  /** Returns the queue's head if the queue ever had a message or a hold. */
  public @Nullable Head existingHead(QueueId queue) {
    return heads.containsKey(queue) || committed.find(queue) != null ? head(queue) : null;
  }

  /** Returns the state of a hold id, which must be in the {@link GroupReadSet}. */
  public IdState id(HoldId id) {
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
  public RowState row(RowKey key) {
    return rows.computeIfAbsent(key, ignored -> new RowState(0, null));
  }

  /** Returns a modifiable map of the group's changes to the numbers of holds, without zeros. */
  public Map<HoldGroup, Long> holdCountChanges() {
    Map<HoldGroup, Long> changes = new HashMap<>();
    for (IdState id : ids.values()) {
      count(changes, id.heldBefore, -1);
      count(changes, id.held, 1);
    }
    changes.values().removeIf(change -> change == 0);
    return changes;
  }

  private static void count(Map<HoldGroup, Long> sums, @Nullable HeldRow hold, long change) {
    if (hold != null) {
      HoldEntry entry = hold.entry();
      sums.merge(new HoldGroup(entry.kind(), entry.queue().topic()), change, Long::sum);
    }
  }

  /** Makes this committed group visible to readers. */
  public void publish(TailCache tail, DueTimeLowerBounds dueTimes) {
    tail.keep(this);
    for (IdState id : ids.values()) {
      if (id.held != null) {
        dueTimes.lower(id.held.entry().kind(), id.held.entry().wakeAtMs());
      }
    }
    committed.publish(headsAfter());
  }
}
