package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * The index of held messages (half messages, delayed messages and retries), and of the decisions
 * that ended earlier holds. Lookups are thread-safe; only the sequencer makes changes.
 */
public final class HoldsView {

  private static final List<HoldKind> KINDS = List.of(HoldKind.values());

  /** The stored code of a discard decision. */
  static final int DISCARDED = 0;

  private final ViewStore store;
  private final HoldCountsView counts;
  private final HoldBuffer buffered = new HoldBuffer();
  private final DecisionBuffer decisions = new DecisionBuffer();
  private final DecidedIdFilter decidedIdFilter;
  private volatile long expiredBeforeMs;

  /** Odd while a write that changes the kind, and so the key, of a stored hold is pending. */
  private final AtomicLong keyVersion = new AtomicLong();

  private final Map<HoldKind, StoredHoldCount> storedHoldCount = new EnumMap<>(HoldKind.class);
  private final Map<HoldKind, DueIndexHead> dueHeads = new EnumMap<>(HoldKind.class);

  /** Counts the holds of a kind in the database, so that lookups can skip kinds without rows. */
  private static final class StoredHoldCount {
    private final AtomicLong rows = new AtomicLong();
    private long pendingDeletions;
  }

  HoldsView(ViewStore store) {
    this.store = store;
    this.decidedIdFilter = DecidedIdFilter.of(store);
    KINDS.forEach(kind -> storedHoldCount.put(kind, new StoredHoldCount()));
    KINDS.forEach(kind -> dueHeads.put(kind, new DueIndexHead(lowestDueKey(kind))));
    this.counts = new HoldCountsView(store);
    counts.live().forEach((group, count) -> stored(group.kind()).rows.addAndGet(count));
  }

  public Optional<HoldRow> find(HoldId id) {
    store.requireOpen();
    HoldRow row = buffered.find(id);
    if (row != null) {
      return Optional.of(row);
    }
    while (true) {
      long version = keyVersion.get();
      // A pending write can hide the hold from only one of two searches.
      Optional<HoldRow> stored =
          version % 2 == 0 ? findStored(id) : findStored(id).or(() -> findStored(id));
      if (stored.isPresent() || version == keyVersion.get()) {
        return stored;
      }
    }
  }

  private Optional<HoldRow> findStored(HoldId id) {
    for (HoldKind kind : KINDS) {
      byte[] value =
          stored(kind).rows.get() == 0
              ? null
              : store.get(ViewFamily.HOLDS, RowKeys.ofKind(kind, id));
      if (value != null) {
        return Optional.of(HoldRow.decode(kind, id, value));
      }
    }
    return Optional.empty();
  }

  /** Returns the decision for the id, if it is still stored. */
  public Optional<HoldDecision> decision(HoldId id) {
    HoldDecision recent = decisions.find(id);
    if (recent != null) {
      return Optional.of(recent);
    }
    if (!decidedIdFilter.mayHave(id)) {
      return Optional.empty();
    }
    byte[] value = store.get(ViewFamily.DECIDED, RowKeys.id(id));
    return value == null ? Optional.empty() : Optional.of(HoldDecision.decode(value));
  }

  /** See {@link io.escrowmq.spi.storage.Escrow#due}. */
  public List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit) {
    byte[] from =
        after
            .map(entry -> RowKeys.after(RowKeys.due(kind, entry.wakeAtMs(), entry.id())))
            .orElseGet(() -> lowestDueKey(kind));
    byte[] end = RowKeys.due(kind, beforeMs, new HoldId(0, 0));
    HoldPage page =
        new HoldPage(entry -> RowKeys.due(kind, entry.wakeAtMs(), entry.id()), from, end, limit);
    buffered.forEach(
        kind,
        (id, row) -> {
          if (row.entry().wakeAtMs() < beforeMs) {
            page.buffered(row.entry());
          }
        });
    store.scan(
        ViewFamily.DUE,
        dueHead(kind).start(from, end, head -> store.firstKey(ViewFamily.DUE, head, end)),
        end,
        (key, value) -> {
          HoldId id = RowKeys.lastId(key);
          byte[] row = store.get(ViewFamily.HOLDS, RowKeys.ofKind(kind, id));
          if (row != null) {
            HoldEntry entry = HoldRow.decode(kind, id, row).entry();
            if (Arrays.equals(key, RowKeys.due(kind, entry.wakeAtMs(), id))) {
              page.stored(entry);
            }
          }
          return !page.isFull();
        });
    return page.holds();
  }

  /** See {@link io.escrowmq.spi.storage.Escrow#scan}. */
  public List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit) {
    byte[] from = startOf(kind, after);
    HoldPage page =
        new HoldPage(entry -> RowKeys.ofKind(kind, entry.id()), from, endOf(kind), limit);
    buffered.forEach(kind, (_, row) -> page.buffered(row.entry()));
    scanStored(
        kind,
        from,
        row -> {
          page.stored(row.entry());
          return !page.isFull();
        });
    return page.holds();
  }

  /**
   * Returns up to {@code limit} wanted holds in id order, and reads at most that many rows from the
   * database. Sorts only the wanted holds.
   */
  public Escrow.Matches matching(
      HoldKind kind, Optional<HoldId> after, int limit, Predicate<HoldRow> wanted) {
    NavigableMap<HoldId, HoldEntry> found = new TreeMap<>();
    // The buffer comes first, so that a hold that moves to the database meanwhile is not missed.
    buffered.forEach(
        kind,
        (id, row) -> {
          if (wanted.test(row)) {
            found.put(id, row.entry());
          }
        });
    List<HoldId> scanned = new ArrayList<>();
    scanStored(
        kind,
        startOf(kind, after),
        row -> {
          if (wanted.test(row)) {
            found.putIfAbsent(row.entry().id(), row.entry());
          }
          scanned.add(row.entry().id());
          return scanned.size() < limit;
        });
    Optional<HoldId> last =
        scanned.size() < limit ? Optional.empty() : Optional.of(scanned.getLast());
    after.ifPresent(id -> found.headMap(id, true).clear());
    last.ifPresent(id -> found.tailMap(id, false).clear());
    List<HoldEntry> page = found.values().stream().limit(limit).toList();
    return new Escrow.Matches(page, found.size() > limit ? Optional.of(page.getLast().id()) : last);
  }

  /** Visits the kind's holds in the database in id order, until the visitor returns false. */
  private void scanStored(HoldKind kind, byte[] from, Predicate<HoldRow> visitor) {
    byte[] end = endOf(kind);
    store.scan(
        ViewFamily.HOLDS,
        // The range of a kind without rows may still have tombstones.
        stored(kind).rows.get() == 0 ? end : from,
        end,
        (key, value) -> visitor.test(HoldRow.decode(kind, RowKeys.lastId(key), value)));
  }

  private static byte[] startOf(HoldKind kind, Optional<HoldId> after) {
    return after
        .map(id -> RowKeys.after(RowKeys.ofKind(kind, id)))
        .orElseGet(() -> new byte[] {(byte) kind.code()});
  }

  private static byte[] endOf(HoldKind kind) {
    return new byte[] {(byte) (kind.code() + 1)};
  }

  void forEach(BiConsumer<HoldId, HoldRow> visitor) {
    Set<HoldId> visited = new HashSet<>();
    buffered.forEach((id, row) -> {
      visited.add(id);
      visitor.accept(id, row);
    });
    store.scan(
        ViewFamily.HOLDS,
        new byte[0],
        (key, value) -> {
          HoldId id = RowKeys.lastId(key);
          if (!visited.contains(id)) {
            visitor.accept(id, HoldRow.decode(HoldKind.ofCode(key[0]), id, value));
          }
          return true;
        });
  }

  /**
   * Returns whether the decision has expired. An expired decision stays stored until retention
   * deletes it.
   */
  public boolean isExpired(HoldDecision decision) {
    return decision.decidedAtMs() < expiredBeforeMs;
  }

  /** Treats all decisions made before the time as expired. */
  synchronized void expire(long beforeMs) {
    expiredBeforeMs = Math.max(expiredBeforeMs, beforeMs);
  }

  /** Returns the unexpired decisions in id order, starting after the given id. */
  public List<DecidedHold> decided(Optional<HoldId> after, int limit) {
    byte[] from = after.map(id -> RowKeys.after(RowKeys.id(id))).orElseGet(() -> new byte[0]);
    TreeMap<byte[], HoldDecision> page = new TreeMap<>(Arrays::compareUnsigned);
    decisions.forEach((id, decision) -> {
      byte[] key = RowKeys.id(id);
      if (!isExpired(decision) && Arrays.compareUnsigned(key, from) >= 0) {
        page.put(key, decision);
        if (page.size() > limit) {
          page.pollLastEntry();
        }
      }
    });
    int[] stored = {0};
    store.scan(
        ViewFamily.DECIDED,
        from,
        (key, value) -> {
          HoldDecision decision = HoldDecision.decode(value);
          if (stored[0] < limit && !isExpired(decision)) {
            page.putIfAbsent(key, decision);
            stored[0]++;
          }
          return stored[0] < limit;
        });
    return page.entrySet().stream()
        .limit(limit)
        .map(entry -> new DecidedHold(RowKeys.lastId(entry.getKey()), entry.getValue().status()))
        .toList();
  }

  /** Returns the number of live holds by kind and topic. */
  public Map<HoldGroup, Long> counts() {
    return counts.live();
  }

  void stage(ViewEffect.DecisionRestored decisionRestored, ViewWriteBatch viewWriteBatch) {
    deleteDecisions(decisionRestored.id(), decisionRestored.replacedDecision(), viewWriteBatch);
    storeDecision(decisionRestored.id(), decisionRestored.decision(), viewWriteBatch);
  }

  void stage(ViewEffect.Held held, ViewWriteBatch viewWriteBatch) {
    deleteDecisions(held.id(), held.replacedDecision(), viewWriteBatch);
    buffered.add(held.id(), held.row());
    counts.add(held.row(), 1);
  }

  void stage(ViewEffect.HoldChanged changed, ViewWriteBatch viewWriteBatch) {
    if (buffered.contains(changed.id())) {
      buffered.replace(changed.id(), changed.after());
    } else {
      if (changed.before().entry().kind() != changed.after().entry().kind()) {
        keyVersion.updateAndGet(version -> version | 1);
      }
      delete(changed.id(), changed.before(), viewWriteBatch);
      put(changed.id(), changed.after(), viewWriteBatch);
    }
    counts.move(changed.before(), changed.after());
  }

  /**
   * Makes the new holds and decisions visible to readers, and adds the holds that are evicted from
   * memory to the write batch; see {@link HoldBuffer}.
   */
  void beforeWrite(ViewWriteBatch viewWriteBatch) {
    buffered.publishNew();
    decisions.generations().current().publish();
    buffered.evict(false, (id, row) -> put(id, row, viewWriteBatch));
  }

  /**
   * Removes evicted and decided holds from memory. Must be called after the write batch has reached
   * the database.
   */
  void afterWrite() {
    dueHeads.values().forEach(DueIndexHead::publish);
    buffered.removeOld();
    keyVersion.updateAndGet(version -> version + version % 2);
    for (StoredHoldCount kind : storedHoldCount.values()) {
      kind.rows.addAndGet(-kind.pendingDeletions);
      kind.pendingDeletions = 0;
    }
  }

  /**
   * Adds all holds and hold counts that exist only in memory to the write batch. All staged changes
   * must have been published.
   */
  void checkpoint(ViewWriteBatch viewWriteBatch) {
    buffered.evict(true, (id, row) -> put(id, row, viewWriteBatch));
    counts.checkpoint(viewWriteBatch);
  }

  /** Returns the filter of the id ranges in which the database has decisions. */
  DecidedIdFilter decidedIdFilter() {
    return decidedIdFilter;
  }

  /** Returns the decisions that are not in the database yet. */
  RowGenerations bufferedDecisions() {
    return decisions.generations();
  }

  /** Writes buffered decisions to the database. Any thread, one at a time. */
  void store(RowBuffer buffered, RowOrder order, RowSink sink) {
    DecisionBuffer.store(buffered, order, decidedIdFilter, sink);
  }

  /** Drops the buffered decisions that a background flush has finished writing to the database. */
  void dropSealedDecisions(ViewWriteBatch viewWriteBatch) {
    decisions.dropSealed((id, old) -> deleteStored(id, old, viewWriteBatch));
  }

  /**
   * Deletes up to {@code limit} decisions made before the time.
   *
   * @param from where the previous step ended, or empty; this avoids scanning over the rows that
   *     step deleted
   * @return where the next step starts, if more decisions may remain
   */
  Optional<Bytes> deleteDecisions(
      long beforeMs, int limit, Bytes from, ViewWriteBatch viewWriteBatch) {
    int[] left = {limit};
    byte[][] last = {new byte[0]};
    store.scan(
        ViewFamily.DECIDED_AT,
        from.toArray(),
        (key, value) -> {
          if (left[0] == 0 || ByteBuffer.wrap(key).getLong() >= beforeMs) {
            return false;
          }
          viewWriteBatch.delete(ViewFamily.DECIDED, RowKeys.id(RowKeys.lastId(key)));
          viewWriteBatch.delete(ViewFamily.DECIDED_AT, key);
          left[0]--;
          last[0] = key;
          return true;
        });
    return left[0] == 0 ? Optional.of(Bytes.wrap(RowKeys.after(last[0]))) : Optional.empty();
  }

  /**
   * Shrinks the {@link DecidedIdFilter}. Must be called only after all decisions before the time
   * have been deleted from the database.
   */
  void onDecisionsDeleted(long beforeMs) {
    if (decidedIdFilter.hasWeekBefore(beforeMs) && !decisions.hasBefore(beforeMs)) {
      decidedIdFilter.dropBefore(beforeMs);
    }
  }

  private void deleteDecisions(
      HoldId id, Optional<HoldDecision> decision, ViewWriteBatch viewWriteBatch) {
    decision.ifPresent(old -> {
      decisions.delete(id, old);
      deleteStored(id, old, viewWriteBatch);
    });
  }

  private static void deleteStored(HoldId id, HoldDecision old, ViewWriteBatch viewWriteBatch) {
    viewWriteBatch.delete(ViewFamily.DECIDED, RowKeys.id(id));
    viewWriteBatch.delete(ViewFamily.DECIDED_AT, RowKeys.decidedAt(old.decidedAtMs(), id));
  }

  private void storeDecision(HoldId id, HoldDecision decision, ViewWriteBatch viewWriteBatch) {
    if (!decisions.add(id, decision)) {
      decidedIdFilter.add(id, decision.decidedAtMs());
      viewWriteBatch.put(ViewFamily.DECIDED, RowKeys.id(id), decision.encode(DISCARDED));
      viewWriteBatch.putKey(ViewFamily.DECIDED_AT, RowKeys.decidedAt(decision.decidedAtMs(), id));
    }
  }

  /** Stages the removal of a hold that was released or discarded, and stores the decision. */
  void decide(HoldId id, HoldRow row, HoldDecision decision, ViewWriteBatch viewWriteBatch) {
    if (buffered.contains(id)) {
      buffered.remove(id);
    } else {
      delete(id, row, viewWriteBatch);
    }
    counts.add(row, -1);
    storeDecision(id, decision, viewWriteBatch);
  }

  private void put(HoldId id, HoldRow row, ViewWriteBatch viewWriteBatch) {
    HoldKind kind = row.entry().kind();
    // Increment before writing the row: a reader that does not find the hold in memory skips the
    // database if this count is 0.
    stored(kind).rows.incrementAndGet();
    viewWriteBatch.put(ViewFamily.HOLDS, RowKeys.ofKind(kind, id), row.encode());
    if (row.entry().wakeAtMs() != Mutation.Hold.NEVER) {
      byte[] dueKey = RowKeys.due(kind, row.entry().wakeAtMs(), id);
      viewWriteBatch.putKey(ViewFamily.DUE, dueKey);
      dueHead(kind).stage(dueKey);
    }
  }

  private void delete(HoldId id, HoldRow row, ViewWriteBatch viewWriteBatch) {
    HoldKind kind = row.entry().kind();
    stored(kind).pendingDeletions++;
    viewWriteBatch.delete(ViewFamily.HOLDS, RowKeys.ofKind(kind, id));
    if (row.entry().wakeAtMs() != Mutation.Hold.NEVER) {
      viewWriteBatch.delete(ViewFamily.DUE, RowKeys.due(kind, row.entry().wakeAtMs(), id));
    }
  }

  private static byte[] lowestDueKey(HoldKind kind) {
    return RowKeys.due(kind, Long.MIN_VALUE, new HoldId(0, 0));
  }

  private DueIndexHead dueHead(HoldKind kind) {
    return Objects.requireNonNull(dueHeads.get(kind));
  }

  private StoredHoldCount stored(HoldKind kind) {
    return Objects.requireNonNull(storedHoldCount.get(kind));
  }
}
